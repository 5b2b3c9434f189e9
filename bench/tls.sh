#!/bin/sh
# tls.sh - what encryption costs. A three-node cluster that encrypts everything ("tls") takes turns with one that encrypts nothing ("fairlead"),
# and so do the two ports of one Redis, whose certificate is of the same kind. paired.py explains the output, and server.sh the loads.
# At the end, reconnect.py measures a storm of connections.
#
# BENCH_LOADS ("set.50x1 get.50x1 set.50x16 get.50x16"), BENCH_SECONDS (3).
: "${BENCH_SECONDS:=3}"
. "$(dirname "$0")/common.sh"
. "$bench/peers.sh"
export OPENSSL_CONF=/dev/null # What OpenSSL does by itself: some systems ask for slower groups.
files=$work/tls.cluster/tls

conditions
start_servers fairlead
"$fairlead" up 3 --tls --dir "$work/tls.cluster" --port $((port + 30)) >/dev/null
start_redis --tls-port $((redis_port + 1)) --tls-cert-file "$files/n1.crt" --tls-key-file "$files/n1.key" \
    --tls-ca-cert-file "$files/ca.crt" --tls-auth-clients no
enter_server warm-up tls "--depth 16 --tls-ca $files/ca.crt"
enter_server warm-up redis "--depth 16"
take_turns
for load in ${BENCH_LOADS:-set.50x1 get.50x1 set.50x16 get.50x16}; do
    shape=${load#*.}
    options="--mode ${load%.*} --clients ${shape%x*} --depth ${shape#*x}"
    enter_server "$load" fairlead "$options"
    enter_server "$load" tls "$options --tls-ca $files/ca.crt"
    enter_server "$load" redis "$options"
    enter "$load" redis_tls "$work/load --turns --port $((redis_port + 1)) --pid $server_pids $options --tls-ca $files/ca.crt" "" "$server_pids"
    take_turns tls redis_tls
done
stop
python3 "$bench/reconnect.py" "$fairlead"

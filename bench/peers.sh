# peers.sh - the servers that Fairlead is measured beside, on 127.0.0.1 and under $work; sourced after common.sh.
#
#   fairlead, control   two clusters of three nodes; "before" is one of BENCH_BEFORE, and "sleeping" one without busy polling
#   redis, valkey       one server each, with appendfsync always: Debian's Redis, and the Valkey of tools/install-conda-tools
#   replicated          that Valkey with two replicas. Each batch of writes ends with WAIT 1 0
#   etcd                three members, asked through etcd's Go client; its reads are linearizable
#   skeleton            the least that a replicated write can cost: see skeleton.c
redis_port=$((port + 90))
valkey=$bench/../build/conda/bin/valkey-server
peer_pids=

# started NAME PORT: records the last background process as the server NAME, or as a further process of it.
started() {
    peer_pids="$peer_pids $!"
    [ -e "$work/$1.files/processes" ] || printf %s "$2" >"$work/$1.files/processes"
    printf ' %s' $! >>"$work/$1.files/processes"
}

has_reply() { # PORT PATTERN COMMAND...
    asked=$1 pattern=$2
    shift 2
    redis-cli -p "$asked" "$@" 2>/dev/null | grep -q "$pattern"
}

start_redis_like() { # NAME PROGRAM PORT SETTING...
    like=$1 like_program=$2 like_port=$3
    shift 3
    mkdir -p "$work/$like.files/$like_port"
    # Like each node of Fairlead, it gets its own session, by which Linux may divide the CPU time.
    setsid "$like_program" --port "$like_port" --bind 127.0.0.1 --dir "$work/$like.files/$like_port" --logfile log --save "" \
        --appendonly yes --appendfsync always --repl-diskless-sync-delay 0 "$@" &
    started "$like" "$like_port"
    await "$like does not start on port $like_port" has_reply "$like_port" "^process_id:$!.$" info server
}

start_redis() { # SETTING...
    command -v redis-server >/dev/null || fail "redis-server is needed for comparison: run tools/install-packages bench"
    start_redis_like redis redis-server $redis_port "$@"
}

start_replicated() {
    start_redis_like replicated "$valkey" $((port + 93))
    for replica_port in $((port + 94)) $((port + 95)); do
        start_redis_like replicated "$valkey" $replica_port --replicaof 127.0.0.1 $((port + 93))
        await "a replica of Valkey does not connect" has_reply $replica_port master_link_status:up info replication
    done
}

redis_process() {
    cut -d ' ' -f 2 "$work/redis.files/processes"
}

etcd=${BENCH_ETCD:-etcd}

# Is etcd here, with what its load generator is built from?
has_etcd() {
    command -v "$etcd" >/dev/null && command -v go >/dev/null && [ -d /usr/share/gocode/src/go.etcd.io/etcd/clientv3 ]
}

etcd_pids=
etcd_port() { # MEMBER: 1 to 3
    echo $((port + 60 + 2 * $1))
}

# Sets etcd_leader, the port of the leader for clients.
find_etcd_leader() {
    etcd_leader=$(ETCDCTL_API=3 etcdctl --command-timeout 3s \
        --endpoints "127.0.0.1:$(etcd_port 1),127.0.0.1:$(etcd_port 2),127.0.0.1:$(etcd_port 3)" endpoint status -w json 2>/dev/null |
        python3 -c '
import json, sys
members = json.load(sys.stdin)
leaders = [m["Endpoint"] for m in members if m["Status"]["leader"] == m["Status"]["header"]["member_id"]]
print(leaders[0].split(":")[1] if len(members) == 3 and leaders else "")' 2>/dev/null) || etcd_leader=
    [ -n "$etcd_leader" ]
}

# build_go NAME FILE...: a Go program into the work folder. Go's own cache keeps etcd's client, which is slow to compile.
build_go() {
    go_program=$1
    shift
    compile "$go_program" env GO111MODULE=off GOFLAGS='' GOPATH=/usr/share/gocode go build -o "$work/$go_program" "$@"
}

# The load generator is built where it can be: see has_etcd.
start_etcd() {
    ! has_etcd || build_go etcd_load "$bench/etcd_load.go"
    start_etcd_members
}

# The members reach each other so many ports above those on which they listen: see distance.sh.
etcd_relay_offset=0
etcd_advertised() { # MEMBER
    echo "http://127.0.0.1:$(($(etcd_port "$1") + 1 + etcd_relay_offset))"
}

start_etcd_members() {
    members=
    for k in 1 2 3; do members="$members,m$k=$(etcd_advertised $k)"; done
    for k in 1 2 3; do
        own=http://127.0.0.1:$(etcd_port $k)
        peer=http://127.0.0.1:$(($(etcd_port $k) + 1))
        "$etcd" --name m$k --data-dir "$work/etcd$k" --listen-client-urls "$own" --advertise-client-urls "$own" \
            --listen-peer-urls "$peer" --initial-advertise-peer-urls "$(etcd_advertised $k)" --initial-cluster "${members#,}" \
            >"$work/etcd$k.log" 2>&1 &
        etcd_pids="$etcd_pids $!"
    done
    await "etcd elects no leader" find_etcd_leader
}

stop_etcd() {
    [ -n "$etcd_pids" ] || return 0
    # With SIGTERM, the leader would first try for seconds to hand over to members that are stopping too.
    kill -KILL $etcd_pids 2>/dev/null || true
    wait $etcd_pids 2>/dev/null || true
    etcd_pids=
}

# What a replicated write costs at least: see skeleton.c. It takes SETs as the load makes them without further options: 168 bytes.
start_skeleton() {
    build skeleton
    mkdir -p "$work/skeleton.files"
    "$work/skeleton" $((port + 80)) "$work/skeleton.files" 168 >"$work/skeleton.files/ready" &
    started skeleton $((port + 80))
    await "the skeleton does not start" test -s "$work/skeleton.files/ready"
}

stop_peers() {
    stop_etcd
    [ -n "$peer_pids" ] || return 0
    kill -KILL $peer_pids 2>/dev/null || true
    wait $peer_pids 2>/dev/null || true
    rm -f "$work"/*.files/processes
    peer_pids=
}

stop() {
    stop_clusters
    stop_peers
}

start_server() { # NAME
    case $1 in
    fairlead) "$fairlead" up 3 --dir "$work/$1.cluster" --port "$port" ;;
    control) "$fairlead" up 3 --dir "$work/$1.cluster" --port $((port + 30)) ;;
    before) "$BENCH_BEFORE/fairlead" up 3 --dir "$work/$1.cluster" --port $((port + 100)) ;;
    sleeping) "$fairlead" up 3 --dir "$work/$1.cluster" --port $((port + 130)) -- --busy-poll off ;;
    valkey) start_redis_like valkey "$valkey" $((port + 92)) ;;
    redis | replicated | etcd | skeleton) "start_$1" ;;
    *) fail "BENCH_PEERS has $1; the head of bench/peers.sh lists the servers" ;;
    esac >/dev/null
}

# locate NAME: sets server_port, which clients connect to, and server_pids, whose first one listens there.
locate() {
    if [ -d "$work/$1.cluster" ]; then
        found=$("$fairlead" status --dir "$work/$1.cluster" -o json | python3 -c '
import json, sys
nodes = sorted(json.load(sys.stdin)["nodes"], key=lambda node: node["role"] != "leader")
print(nodes[0]["listen"].split(":")[1], *(node["pid"] for node in nodes))')
    else
        found=$(cat "$work/$1.files/processes")
    fi
    server_port=${found%% *} server_pids=${found#* }
}

# enter_server LOAD NAME OPTIONS [ORDER]: enters the server with load.c and those options. ".leader_cpu" is the CPU time of the process that is asked.
enter_server() {
    locate "$2"
    waits=
    [ "$2" != replicated ] || waits=--wait
    enter "$1" "$2" "$work/load --turns --port $server_port --pid ${server_pids%% *} $waits $3" "${4:-}" "$server_pids"
}

# start_servers NAME...: starts those that are installed, and sets `servers`. Each one gets all keys of load.c, and writes until its log files are large.
start_servers() {
    build load
    build fill
    servers=
    for server; do
        case $server in
        before) [ -n "${BENCH_BEFORE:-}" ] || continue ;;
        valkey | replicated) [ -x "$valkey" ] || { echo "# missing   $server: run tools/install-conda-tools"; continue; } ;;
        etcd) has_etcd || { echo "# missing   etcd: run tools/install-packages bench"; continue; } ;;
        esac
        start_server "$server"
        servers="$servers $server"
        case $server in
        etcd | skeleton) ;;
        *)
            enter_server warm-up "$server" "--depth 16"
            "$work/fill" "$server_port" 100000 "SET k:# %%%%%%%%%%%%%"
            ;;
        esac
    done
    take_turns
}

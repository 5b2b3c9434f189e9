# shellcheck shell=sh
# types_rdb.sh - the part "rdb" of types.sh: BENCH_ELEMENTS keys from an RDB file of Redis into three nodes, and back into a file.
#
#   types.rdb.import, types.rdb.export, types.rdb.export_resp   the time of the whole command. A tenth of the keys are sessions

time_command() { # NAME WORD...
    name=$1 began=$(date +%s%N)
    shift
    "$fairlead" "$@" --dir "$work/cluster" --timeout 60s --quiet
    echo "types.rdb.$name $((($(date +%s%N) - began) / 1000000)) ms"
}

measure_rdb() {
    fill "$redis_port" $((elements - elements / 10)) "SET k:# %%%%%%%%%%%%%"
    fill "$redis_port" $((elements / 10)) "HSET session:# $session"
    redis-cli -p "$redis_port" --rdb "$work/in.rdb" >/dev/null 2>&1
    time_command import import "$work/in.rdb"
    [ "$(redis-cli -p "$leader" dbsize)" = "$(redis-cli -p "$redis_port" dbsize)" ]
    time_command export export "$work/out.rdb" --replace
    time_command export_resp export "$work/out.resp" --resp --replace
}

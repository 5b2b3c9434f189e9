# shellcheck shell=sh
# types_tracking.sh - the part "tracking" of types.sh: GET with and without CLIENT TRACKING, and the memory of a tracked key.
#
#   NAME.getN.ops, NAME.tracked_getN.ops 50 clients, N commands in flight on each; ratio.tracked_getN: Fairlead's second by its first
#   NAME.bytes.tracked_key               growth of the resident memory for each tracked key, with a name of 8 bytes

resident_memory() { # PID
    awk '$1 == "VmRSS:" { print $2 * 1024 }' "/proc/$1/status"
}

weigh_tracking() { # NAME PORT PID
    before=$(resident_memory "$3")
    # The connection stays open until the memory is read.
    { echo "CLIENT TRACKING ON"; seq -f 'GET t:%06.0f' 0 899999; sleep 3; } | redis-cli -p "$2" --pipe >/dev/null &
    reader=$!
    until redis-cli -p "$2" info stats | grep -q '^tracking_total_keys:900000'; do
        kill -0 "$reader"
        sleep 0.2
    done
    echo "$1.bytes.tracked_key $((($(resident_memory "$3") - before) / 900000)) bytes"
    wait "$reader"
}

load_tracking() { # NAME PORT PID
    for depth in 1 16; do
        "$work/load" --port "$2" --pid "$3" --name "$1.get$depth" --keys 100000 --call "GET k:#" --clients 50 --depth $depth \
            --seconds "$seconds"
        "$work/load" --port "$2" --pid "$3" --name "$1.tracked_get$depth" --keys 100000 --call "GET k:#" --clients 50 --depth $depth \
            --seconds "$seconds" --first "CLIENT TRACKING ON"
    done
}

measure_tracking() {
    weigh_tracking fairlead "$leader" "$leader_pid"
    weigh_tracking redis "$redis_port" "$redis_pid"
    for at in "$leader" "$redis_port"; do
        fill "$at" 100000 "SET k:# %%%%%%%%%%%%%"
    done
    for _ in $(seq "$rounds"); do
        load_tracking fairlead "$leader" "$leader_pid"
        load_tracking redis "$redis_port" "$redis_pid"
    done >"$work/tracking.raw"
    medians "$work/tracking.raw" | awk '{ print; v[$1] = $2 }
        END { for (d = 1; d <= 16; d += 15)
            printf "ratio.tracked_get%d %.2f tracked/plain\n", d, v["fairlead.tracked_get" d ".ops"] / v["fairlead.get" d ".ops"] }'
}

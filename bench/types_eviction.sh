# types_eviction.sh - the parts "eviction" and "hits" of types.sh, which sources this file.
#
#   NAME.set_room.ops, NAME.set_full.ops   SET of new keys, 50 clients: without a limit, and in a full cache with allkeys-lru.
#                                          ratio.NAME.set_full is the second by the first; the aim is 0.8
#   NAME.hits.POLICY                       see hit_rate.py; "spread" reads from all three nodes in turn. The aim is 3 points below Redis at most

set_limit() { # SIZE
    for at in "$port" $((port + 10)) $((port + 20)) "$redis_port"; do
        redis-cli -p "$at" config set maxmemory "$1" maxmemory-policy allkeys-lru >/dev/null
    done
}

measure_eviction() {
    value=$(printf '%0100d' 0)
    round=1
    while [ "$round" -le "$rounds" ]; do
        set_limit 0
        for at in "$leader" "$redis_port"; do redis-cli -p "$at" flushall >/dev/null; done
        load set_room 1 "SET new:% $value" >>"$work/eviction.raw"
        for at in "$leader" "$redis_port"; do
            redis-cli -p "$at" flushall >/dev/null
            fill "$at" 200000 "SET old:# $value"
        done
        set_limit "$(used_memory "$leader")"
        load set_full 1 "SET new:% $value" >>"$work/eviction.raw"
        round=$((round + 1))
    done
    medians "$work/eviction.raw" | awk '{ print; v[$1] = $2 } END { split("fairlead redis", names); for (k = 1; k <= 2; k++)
        printf "ratio.%s.set_full %.2f full/room\n", names[k], v[names[k] ".set_full.ops"] / v[names[k] ".set_room.ops"] }'
}

measure_hits() {
    python3 "$bench/hit_rate.py" list exact "$elements"
    for policy in allkeys-lru allkeys-lfu allkeys-random; do
        python3 "$bench/hit_rate.py" redis $policy "$elements" "$redis_port"
        set_limit 0
        python3 "$bench/hit_rate.py" fairlead $policy "$elements" "$leader"
        python3 "$bench/hit_rate.py" spread $policy "$elements" "$port" $((port + 10)) $((port + 20))
    done
}

# types_derived.sh - the part `derived` of types.sh: HyperLogLog, geospatial commands and SORT. Besides the usual lines it prints
# aim.pfadd_sparse and aim.pfadd_dense, as shares of Fairlead's SET, and aim.geosearch, as a share of Redis' GEOSEARCH.

prepare_derived() { # PORT
    fill "$1" 100000 "SET k:# %%%%%%%%%%%%%"
    # 100,000 points in a square of about 70 by 110 km, and a list of 100 numbers.
    redis-cli -p "$1" eval "local x = 1 local function next() x = x * 16807 % 2147483647 return x / 2147483647 end
        for k = 1, 100000 do redis.call('geoadd', 'places', 13 + next(), 52 + next(), k) end
        for k = 1, 100 do redis.call('rpush', 'numbers', math.floor(next() * 1e6)) end" 0 >/dev/null
}

measure_derived() {
    for at in "$leader" "$redis_port"; do
        prepare_derived "$at"
    done
    round=1
    while [ "$round" -le "$rounds" ]; do
        echo "round $round of $rounds" >&2
        {
            load set 100000 "SET k:# %%%%%%%%%%%%%"
            load pfadd_sparse 100000 "PFADD visitors:# member%"
            load pfadd_dense 1 "PFADD visitors member%"
            load pfcount 1 "PFCOUNT visitors"
            load geosearch 1 "GEOSEARCH places FROMLONLAT 13.5 52.5 BYRADIUS 1 km ASC WITHDIST"
            load sort 1 "SORT numbers LIMIT 0 10"
        } >>"$work/derived.raw"
        round=$((round + 1))
    done
    medians "$work/derived.raw" | awk '{ print; v[$1] = $2 } END {
        printf "aim.pfadd_sparse %.2f pfadd/set\n", v["fairlead.pfadd_sparse.ops"] / v["fairlead.set.ops"]
        printf "aim.pfadd_dense %.2f pfadd/set\n", v["fairlead.pfadd_dense.ops"] / v["fairlead.set.ops"]
        printf "aim.geosearch %.2f fairlead/redis\n", v["fairlead.geosearch.ops"] / v["redis.geosearch.ops"] }'
}

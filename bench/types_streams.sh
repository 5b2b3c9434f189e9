# shellcheck shell=sh
# types_streams.sh - the parts "streams" and "stream_memory" of types.sh.
#
#   NAME.LOAD.ops       50 clients; ratio.LOAD: Fairlead's rate by its rate of SET. xadd_capped has MAXLEN ~, and xreadgroup delivers one entry
#   NAME.bytes.WHAT     an entry of two short fields, one with other names than the first entry, one of 100 bytes, a pending entry, and
#                       a whole stream of one entry, with its key

measure_streams() {
    for _ in $(seq "$rounds"); do
        for at in "$leader" "$redis_port"; do
            redis-cli -p "$at" flushall >/dev/null
            redis-cli -p "$at" xgroup create jobs workers 0 mkstream >/dev/null
            fill "$at" $(((seconds + 1) * 100000)) "XADD jobs * job %"
        done
        load set 100000 "SET k:# %%%%%%%%%%%%%"
        load xadd 1 "XADD events * data %%%%%%%%%%%%%"
        load xadd_capped 1 "XADD capped MAXLEN ~ 10000 * data %%%%%%%%%%%%%"
        load xreadgroup 50 "XREADGROUP GROUP workers c# COUNT 1 STREAMS jobs >"
        load xrange 1 "XRANGE events - + COUNT 10"
    done >"$work/streams.raw"
    medians "$work/streams.raw" | awk '{ print; v[$1] = $2 } END {
        for (k = split("xreadgroup xadd_capped xadd", names); k > 0; k--)
            printf "ratio.%s %.2f %s/set\n", names[k], v["fairlead." names[k] ".ops"] / v["fairlead.set.ops"], names[k] }'
}

# weigh_more NAME PORT WHAT CALL: as weigh, but without removing the keys first.
weigh_more() {
    before=$(used_memory "$2")
    fill "$2" "$elements" "$4"
    echo "$1.bytes.$3 $((($(used_memory "$2") - before) / elements)) bytes"
}

weigh_streams() { # NAME PORT
    weigh "$1" "$2" entry "$elements" "XADD events * sensor s17 temperature 19.8"
    redis-cli -p "$2" xgroup create events workers 0 >/dev/null
    weigh_more "$1" "$2" pending_entry "XREADGROUP GROUP workers ann COUNT 1 STREAMS events >"
    weigh_more "$1" "$2" entry_with_other_names "XADD events * room s17 humidity 19.8"
    weigh "$1" "$2" entry_of_100_bytes "$elements" "XADD events * data %%%%%%%%%%"
    weigh "$1" "$2" stream_of_one_entry $((elements / 10)) "XADD s:# * sensor s17 temperature 19.8"
}

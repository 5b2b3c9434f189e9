#!/bin/sh
# save.sh - how one member of examples/replica_kv.c saves and loads a large state: with a view ("view"), and with --no-view ("no_view").
# The two take turns, and the member is restarted before each save. Prints "save.KIND.FIGURE value unit" lines: the medians of the rounds,
# and their quartiles. The figures are:
#
#   start, memory     the time from a start to the first read, and the peak resident memory until then
#   calm              the longest write in the next two seconds; one client sets random keys, one at a time
#   time, pause       the time of a save, and that client's longest write meanwhile
#
# BENCH_KEYS (1,048,576, of 1 KiB), BENCH_ROUNDS (3).
. "$(dirname "$0")/common.sh"
cmake --build "$tree" --target example_replica_kv >&2
python3 "$bench/save.py" "$tree/examples/replica_kv" "$fairlead" "$work/member" "$port" "${BENCH_KEYS:-1048576}" "$rounds" >"$work/rounds"
medians "$work/rounds" quartiles

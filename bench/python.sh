#!/bin/sh
# python.sh - the Python package beside PySyncObj: see python_load.py. Prints writes a second as "PROGRAM.LOAD.ops", and the ratios of
# fairlead to each setting of PySyncObj. The programs take turns; each figure is the median of the rounds.
#
# BENCH_LOADS ("threads1 threads16 tasks1000"), BENCH_PEERS (the keys of SETTINGS), BENCH_SECONDS (2), BENCH_ROUNDS (5).
: "${BENCH_SECONDS:=2}" "${BENCH_ROUNDS:=5}"
. "$(dirname "$0")/common.sh"
peers=${BENCH_PEERS-default unbatched ticks50us ticks200us ticks1ms}
export PYTHONPATH="$tree/python"
/usr/bin/python3 -c 'import fairlead, pysyncobj' || fail "run tools/install-packages bench, and then make"

conditions
for round in $(seq "$rounds"); do
    for load in ${BENCH_LOADS-threads1 threads16 tasks1000}; do
        for name in $(in_turn "$round" fairlead $peers); do
            mkdir "$work/data"
            rate=$(/usr/bin/python3 "$bench/python_load.py" "$name" "$load" "$work/data" "$port" "$seconds") ||
                fail "$name has failed with the load $load"
            echo "$name.$load.ops $rate 1/s" >>"$work/figures"
            rm -r "$work/data"
            sync -f "$work"
        done
    done
done
medians "$work/figures"
for name in $peers; do
    ratios "$work/figures" fairlead "$name" ops
done

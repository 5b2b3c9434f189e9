#!/bin/sh
# repair.sh - what it takes to make a follower's differing log a copy of its leader's: chosen cases, and random pairs of logs from
# a fixed seed, by outlines, by the two textbook strategies in the same core, and by canonical/raft. Counts, not times: the same on
# every machine. What the figures mean: bench_repair.c. After the lines "name value unit", the random pairs again as a table.
#
# Then repairs of real processes (repair.py), as "repair.KIND.VALUES.LOAD.TRIP.PROGRAM.FIGURE value unit":
#
#   KIND      deposed           a former leader has a long tail of uncommitted entries, and lacks 1 MB
#             1mb, 100mb, 1gb   a follower lacks so much log, which overwrites keys. The state is larger than that log
#             new_keys          like 1gb, but each write adds a key
#             snapshot          it lacks 1 GB of log, and the state has up to 500 MB; not for etcd
#             small_state       it lacks 100 MB of log, and the state has 1 MB; not for etcd
#   VALUES    small (128 bytes) or large (10,000)
#   LOAD      idle, or writes: 500 a second during the repair
#   TRIP      r0 or r70: the round trip between the members, in milliseconds
#   PROGRAM   fairlead, etcd, or before: the build in BENCH_BEFORE
#   FIGURE    sent              the bytes that the member received; .ratio: divided by the missing log
#             cpu               of all three members; .member: of the repaired one; .ratio: divided by that of a plain copy
#             time              until the member has applied the log; speed.ratio: the copy's time, divided by this one
#             transfer.ratio    likewise, but from the first to the last byte of a snapshot
#             copy.cpu, .time   of the plain copy. It has the size of the missing log, or that of the figure `state`
#             tail              the entries that the former leader could not commit
#
# BENCH_CASES has regular expressions for the beginning of KIND.VALUES.LOAD.TRIP.PROGRAM, such as "1gb.large deposed.*etcd".
# A repair begins with new connections between all members. That sometimes causes an election, which a remark reports.
# The default leaves out most of the slow cases; "." runs all. A gigabyte needs about 10 GB of memory and 25 GB of disk.
#
# Environment: BENCH_PAIRS (1000), BENCH_SEED (1), BENCH_BUILD (the build tree), BENCH_ROUNDS (1), BENCH_ETCD (that in build/conda).
: "${BENCH_ROUNDS:=1}"
. "$(dirname "$0")/common.sh"
: "${BENCH_ETCD:=$tree/conda/bin/etcd}"
. "$bench/peers.sh"
cases=${BENCH_CASES:-deposed 1mb 100mb.large 100mb.small.idle.r0 new_keys.large.idle.r0 snapshot.large.idle.r70 small_state.large}
command -v ss >/dev/null || fail "ss is missing: run tools/install-packages bench"
build_with_library repair
pairs=${BENCH_PAIRS:-1000}
seed=${BENCH_SEED:-1}
"$program" "$pairs" "$seed" >"$work/repair.txt"
conditions
echo "# pairs     $pairs at random, seed $seed; 128-byte entries"
awk '{ printf "%-52s %12s %s\n", $1, $2, $3 }' "$work/repair.txt"
echo "#"
awk '
    split($1, part, ".") == 5 && part[3] == "random" {
        row = part[2] " " part[4]
        if (!(row in seen)) { seen[row] = 1; order[++rows] = row }
        value[row, part[5]] = $2
    }
    END {
        printf "# %-10s %-16s %12s %12s %12s\n", "strategy", "figure", "median", "99 %", "maximum"
        for (k = 1; k <= rows; k++) {
            split(order[k], name, " ")
            printf "# %-10s %-16s %12s %12s %12s\n", name[1], name[2], value[order[k], "median"], value[order[k], "p99"],
                value[order[k], "max"]
        }
    }' "$work/repair.txt"

build load
build distance_relay
set -- "fairlead=$fairlead"
[ -z "${BENCH_BEFORE:-}" ] || set -- "$@" "before=$BENCH_BEFORE/fairlead"
if has_etcd; then
    build_go etcd_load "$bench/etcd_load.go"
    echo "# etcd      $("$etcd" --version | sed -n 's/^etcd Version: //p')"
    set -- "$@" "etcd=$etcd"
else
    echo "# etcd      is left out: run tools/install-packages bench, and tools/install-conda-tools"
fi
python3 "$bench/repair.py" "$work" "$port" "$rounds" "$cases" "$@" >"$work/repair.raw"
sed -n '/^#/p' "$work/repair.raw"
sed '/^#/d' "$work/repair.raw" | medians -

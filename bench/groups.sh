#!/bin/sh
# groups.sh - three processes with many groups (bench_groups.c), with the library's default options. Prints "name value unit" lines, each
# the median of the rounds:
#
#   groups.idle       1,000 idle groups: the most that a process takes of a core, and of memory, disk and descriptors for each group; its
#                     threads, and those of a process with one node; `cpu_250ms` is with a heartbeat of 250 ms instead of 100
#   groups.failover   from kill -9 of one of these processes until each group has applied a new command
#   groups.restart    from its start until each of its groups has caught up; `restart_of_all` likewise after kill -9 of all three
#   groups.busy       commands of 256 bytes a second with 1,024 in flight: in one node, in 100 groups, and the ratio; after a warm-up as long
#   groups.quiet      the 99th percentile of a group with one command each millisecond: alone; beside a group that has values of 64 MiB; of
#                     1 MiB, at 50 MiB/s; and beside one that saves and sends a snapshot of 512 MiB. `elections` counts the leaders that it lost
#   groups.replay     fl_groups_open() after kill -9, with writes of 3,000 groups in the journal. One round
#   groups.scale      10,000 groups with heartbeats of 500 ms and election time-outs of 5 s: the elections while they are idle, and the
#                     failover and restart as above. One round, of a quarter of an hour; it needs 4 GiB of memory and 7 GiB of disk
#
# BENCH_PARTS ("idle busy quiet replay scale"), BENCH_SECONDS (3), BENCH_SCALE_SECONDS (600), BENCH_ROUNDS (3).
# BENCH_OLDER names bench_groups of another build, whose idle time is measured in each round too.
: "${BENCH_SECONDS:=3}"
. "$(dirname "$0")/common.sh"
cmake --build "$tree" --target bench_groups >&2
conditions
parts=${BENCH_PARTS:-idle busy quiet replay scale}
for _ in $(seq "$rounds"); do
    python3 "$bench/groups.py" "$tree/bench/bench_groups" "$work/groups" "$port" "$seconds" $parts >>"$work/figures"
    parts=$(echo "$parts" | sed 's/replay//; s/scale//')
done
medians "$work/figures"

#!/bin/sh
# library.sh - the library by itself: three processes whose state machines only check the commands (library_load.h). Prints calls a second as
# "PROGRAM.IN_FLIGHTxSIZE.ops", with one in flight also ".p50" and ".p99", and the ratios of replica and propose to the others.
# The programs take turns; each figure is the median of the rounds.
#
#   replica     bench_replica.c: fl_replica_submit(); with one in flight, fl_replica_write()
#   read        the same with fl_replica_read(), from as many threads as are in flight
#   propose     bench_library.c: fl_node_propose()
#   skeleton    skeleton.c, which only sends, writes and syncs the same bytes
#   records     the same with the bytes of Fairlead's log records, which are 152 more for each command
#   canonical   canonical/raft with its libuv backend
#   packed      the same, with commands that share entries
#   baseline    bench_library.c with the library of another checkout, if BENCH_BASELINE names one that is built
#
# BENCH_LOADS ("1x256 16x256 128x256 8192x256 8192x16"), BENCH_READS ("1x16 64x16"), BENCH_PEERS ("skeleton canonical packed"),
# BENCH_SECONDS (3), BENCH_ROUNDS (5).
: "${BENCH_SECONDS:=3}" "${BENCH_ROUNDS:=5}"
. "$(dirname "$0")/common.sh"
peers=${BENCH_PEERS-skeleton canonical packed}
build_with_library library_canonical
cp "$program" "$work/canonical"
build_with_library library
cp "$program" "$work/propose"
build_with_library replica
cp "$program" "$work/replica"
build skeleton
if [ -n "${BENCH_BASELINE:-}" ]; then
    ${CC:-cc} -O2 -D_GNU_SOURCE -I"$BENCH_BASELINE/include" -o "$work/baseline" "$bench/bench_library.c" \
        "$BENCH_BASELINE/build/libfairlead.a" -luv -lxxhash -lpthread
    peers="$peers baseline"
fi

run() { # PROGRAM IN_FLIGHT SIZE
    case $1.$2 in
    skeleton.*) "$work/skeleton" --load "$work/data" "$3" "$2" "$seconds" ;;
    records.*) "$work/skeleton" --load "$work/data" $(($3 + 152)) "$2" "$seconds" ;;
    replica.1) "$work/replica" "$work/data" "$port" "$seconds" "$2" "$3" write ;;
    replica.*) "$work/replica" "$work/data" "$port" "$seconds" "$2" "$3" submit ;;
    read.*) "$work/replica" "$work/data" "$port" "$seconds" "$2" "$3" read ;;
    packed.*) "$work/canonical" "$work/data" "$port" "$seconds" "$2" "$3" packed ;;
    *) "$work/$1" "$work/data" "$port" "$seconds" "$2" "$3" ;;
    esac
}

measure() { # PROGRAM LOAD
    [ "$1.${2%x*}" != packed.1 ] || return 0
    mkdir "$work/data"
    figures=$(run "$1" "${2%x*}" "${2#*x}") || fail "$1 has failed with the load $2"
    echo "$figures" | awk -v name="$1.$2" '
        { print name ".ops", $1, "1/s" }
        NF == 3 { print name ".p50", $2, "us"; print name ".p99", $3, "us" }' >>"$work/figures"
    rm -r "$work/data"
    sync -f "$work"
}

conditions
for round in $(seq "$rounds"); do
    for load in ${BENCH_LOADS-1x256 16x256 128x256 8192x256 8192x16}; do
        for name in $(in_turn "$round" replica propose $peers); do
            measure "$name" "$load"
        done
    done
    for load in ${BENCH_READS-1x16 64x16}; do
        measure read "$load"
    done
done
medians "$work/figures"
for name in propose $peers; do
    ratios "$work/figures" replica "$name" ops | sed 's/^ratio/ratio.replica/'
done
for name in $peers; do
    ratios "$work/figures" propose "$name" ops | sed 's/^ratio/ratio.propose/'
done

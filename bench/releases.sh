#!/bin/sh
# releases.sh - the start and the stop of a Python member after an edit of its program: see python_release.py. Each run gets a copy of
# the same data. The figures are medians of BENCH_ROUNDS (3), and their names are BUILD.RECORDS.start, .stop and .memory.
# A name that ends with .cpu is the processor time of that step.
#
#   unchanged    the program that has written the data
#   compatible   that program with another comment
#   changed      a write has another effect
#   before       the unchanged program on the package of BENCH_BEFORE, with data of that version
#
# BENCH_RECORDS ("1000 1000000").
. "$(dirname "$0")/common.sh"

run() { # BUILD DIRECTORY RECORDS [fill]
    from=$tree edit=
    case $1 in
    compatible) edit='s/^BONUS = 1/&  # For each call./' ;;
    changed) edit='s/^BONUS = 1/BONUS = 2/' ;;
    before) from=$BENCH_BEFORE ;;
    esac
    sed "$edit" "$bench/python_release.py" >"$work/users.py"
    PYTHONPATH="$from/python" /usr/bin/python3 "$work/users.py" "$2" "$port" "$3" ${4:+"$from/fairlead"} 2>"$work/log" ||
        fail "the build $1 has failed with $3 records: $(cat "$work/log")"
}

conditions
: >"$work/figures"
for records in ${BENCH_RECORDS:-1000 1000000}; do
    for name in unchanged ${BENCH_BEFORE:+before}; do
        run "$name" "$work/data/$name" "$records" fill
    done
    for round in $(seq "$rounds"); do
        for name in $(in_turn "$round" unchanged compatible changed ${BENCH_BEFORE:+before}); do
            case $name in before) data=before ;; *) data=unchanged ;; esac
            cp -a "$work/data/$data" "$work/data/copy"
            find "$work/data/copy" -exec sync {} +
            run "$name" "$work/data/copy" "$records" >"$work/run"
            sed "s/^/$name.$records./" "$work/run" >>"$work/figures"
            rm -r "$work/data/copy"
        done
    done
    rm -r "$work/data"
done
medians "$work/figures"

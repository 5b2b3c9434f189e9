#!/bin/sh
# releases.sh - what an edit of a replica's program costs. The figures are medians of BENCH_ROUNDS (3).
#
# The part `rollout` is the callers' pause while a cluster gets another build: see rollout.py. The names are
# LANGUAGE.CLUSTER.RECORDS.pause and so on.
#
# The part `lone` is the start and the stop of a single Python member: see python_release.py. Each run gets a copy of the same
# data. The names are BUILD.RECORDS.start, .stop and .memory. A name that ends with .cpu is the processor time of that step.
#
#   unchanged    the program that has written the data
#   changed      a write has another effect
#   before       the unchanged program on the package of BENCH_BEFORE, with data of that version
#
# BENCH_PARTS ("rollout lone"), BENCH_RECORDS ("1000 1000000"), BENCH_LANGUAGES ("python c"), BENCH_CLUSTERS ("three witness").
. "$(dirname "$0")/common.sh"

run() { # BUILD DIRECTORY RECORDS [fill]
    from=$tree edit=
    case $1 in
    changed) edit='s/^BONUS = 1/BONUS = 2/' ;;
    before) from=$BENCH_BEFORE ;;
    esac
    sed "$edit" "$bench/python_release.py" >"$work/users.py"
    PYTHONPATH="$from/python" /usr/bin/python3 "$work/users.py" "$2" "$port" "$3" ${4:+"$from/fairlead"} 2>"$work/log" ||
        fail "the build $1 has failed with $3 records: $(cat "$work/log")"
}

lone() { # RECORDS
    for name in unchanged ${BENCH_BEFORE:+before}; do
        run "$name" "$work/data/$name" "$1" fill
    done
    for round in $(seq "$rounds"); do
        for name in $(in_turn "$round" unchanged changed ${BENCH_BEFORE:+before}); do
            case $name in before) data=before ;; *) data=unchanged ;; esac
            cp -a "$work/data/$data" "$work/data/copy"
            find "$work/data/copy" -exec sync {} +
            run "$name" "$work/data/copy" "$1" >"$work/run"
            sed "s/^/$name.$1./" "$work/run" >>"$work/figures"
            rm -r "$work/data/copy"
        done
    done
    rm -r "$work/data"
}

rollout() { # RECORDS
    for language in ${BENCH_LANGUAGES:-python c}; do
        for bonus in 1 2; do
            case $language in
            python) suffix=.py && sed "s/^BONUS = 1/BONUS = $bonus/" "$bench/python_rollout.py" >"$work/member$bonus.py" ;;
            *) suffix= && link_with "$tree" "member$bonus" bench_rollout.c "-DBONUS=$bonus" ;;
            esac
        done
        for cluster in ${BENCH_CLUSTERS:-three witness}; do
            name=$language.$cluster.$1
            PYTHONPATH="$tree/python" /usr/bin/python3 "$bench/rollout.py" "$fairlead" "$work/$name" "$port" "$cluster" "$1" \
                "$rounds" "$work/member1$suffix" "$work/member2$suffix" >"$work/run"
            sed "s/^/$name./" "$work/run" >>"$work/figures"
            rm -r "${work:?}/$name"/*/n[1-3]
        done
    done
}

conditions
: >"$work/figures"
for records in ${BENCH_RECORDS:-1000 1000000}; do
    for part in ${BENCH_PARTS:-rollout lone}; do
        case $part in
        rollout) rollout "$records" ;;
        lone) lone "$records" ;;
        *) fail "there is no part $part; BENCH_PARTS takes rollout and lone" ;;
        esac
    done
done
medians "$work/figures"

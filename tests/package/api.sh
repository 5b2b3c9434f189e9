#!/bin/sh
# Can programs that were written for the previous release be compiled with this one, and do they still work? The archive
# api-N.tar.xz beside this script has the headers and examples of that release, 0.N.0. make_api.sh makes it.
#
#   api.sh [PORT]     pkg-config finds the library to be tried; three ports from PORT on are used
#
# With OLD_HEADERS=1 the programs are compiled with their release's headers, like binaries that were built then.
# The file PASSED_PROGRAMS lists the programs that have run. One that is the same, byte for byte, does not run again.
# tests/python/test_examples.py, test_web.py and test_current_fastapi.py run the Python programs.
set -eu
port=${1:-22340}
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
tar -xf "$here"/api-*.tar.xz -C "$scratch"
release=$(echo "$scratch"/api-*)

fail() {
    echo "FAILED: a program for ${release##*/} $*" >&2
    exit 1
}

compile() { # OUTPUT SOURCE PACKAGE...
    output=$1 source=$2
    shift 2
    cc -pthread -Werror=incompatible-pointer-types -Werror=implicit-function-declaration -o "$output" "$source" \
        ${OLD_HEADERS:+-I "$release/include"} $(pkg-config --cflags --libs "$@") -Wl,-rpath,"$(pkg-config --variable=libdir fairlead)" 2>"$scratch/log" ||
        fail "does not compile: $(cat "$scratch/log")"
}

# Compiles NAME.c to $scratch/NAME. It is false if the same program has run.
is_due() { # NAME PACKAGE...
    name=$1
    shift
    compile "$scratch/$name" "$release/$name.c" "$@"
    sum=$(sha256sum <"$scratch/$name")
    ! grep -qsF "$sum" "${PASSED_PROGRAMS:=$scratch/passed}" && echo "$sum" >>"$PASSED_PROGRAMS"
}

# All that its headers declared is used once.
for header in "$release"/include/fairlead/*.h; do
    echo "#include <fairlead/${header##*/}>"
done >"$scratch/all.c"
cc -E -P -I "$release/include" "$scratch/all.c" | python3 "$here/api_names.py" >"$scratch/names"
[ "$(wc -l <"$scratch/names")" -gt 400 ] || fail "declares next to nothing, which cannot be"
cat "$scratch/names" >>"$scratch/all.c"
cc -fsyntax-only $(pkg-config --cflags fairlead) "$scratch/all.c" 2>"$scratch/log" ||
    fail "relies on what is gone: $(cat "$scratch/log")"

compile "$scratch/words" "$release/words.c" fairlead
[ "$("$scratch/words" "$scratch/list" one)" = one ] || fail "does not add a word"
[ "$("$scratch/words" "$scratch/list" two | tr '\n' ' ')" = "one two " ] || fail "does not find its words again"
if is_due counter fairlead; then
    for sum in 300 600; do
        "$scratch/counter" "$scratch/counters" "$port" >"$scratch/log" || fail "does not count: $(cat "$scratch/log")"
        [ "$(grep -c "counts $sum" "$scratch/log")" = 3 ] || fail "does not count to $sum: $(cat "$scratch/log")"
    done
fi
for source in "$release"/*_sim.c; do
    program=$(basename "$source" .c)
    # The simulator is a static library, so no old binary ever meets a new one.
    [ -z "${OLD_HEADERS:-}" ] && is_due "$program" fairlead-sim fairlead || continue
    case $program in replica_*) runs=20 ;; *) runs="1 20" ;; esac
    "$scratch/$program" $runs >"$scratch/log" || fail "fails in the simulator: $program: $(cat "$scratch/log")"
done

# Runs an example twice, and the second run must find the first one's data.
try_twice() { # PROGRAM ARGUMENTS EXPECTED PACKAGE...
    program=$1 argument=$2 expected=$3
    shift 3
    pkg-config --exists "$@" || { echo "skipped: $program of ${release##*/}, because pkg-config lacks one of: $*" && return 0; }
    is_due "$program" "$@" || return 0
    for run in first second; do
        echo "$run" | "$scratch/$program" "$scratch/$program-data" $argument >"$scratch/log" 2>&1 ||
            fail "fails: $program: $(cat "$scratch/log")"
    done
    grep -q "$expected" "$scratch/log" || fail "does not print '$expected': $program: $(cat "$scratch/log")"
}
fairlead=$(pkg-config --variable=prefix fairlead)/bin/fairlead
if is_due counter_node fairlead-tls; then
    node=$scratch/counter_node
    sh "$here/counter.sh" "$fairlead" "$node" "$node" "$node" || fail "fails: counter_node"
fi
if is_due figure7 fairlead; then
    "$scratch/figure7" >"$scratch/log" 2>&1 || fail "fails: figure7: $(cat "$scratch/log")"
fi
if [ -z "${OLD_HEADERS:-}" ]; then
    c++ -o "$scratch/tally" "$release/tally.cpp" $(pkg-config --cflags --libs fairlead) \
        -Wl,-rpath,"$(pkg-config --variable=libdir fairlead)" || fail "does not compile: tally"
    for runs in 1 2; do
        "$scratch/tally" "$scratch/tally-data" >"$scratch/log" 2>&1 && grep -q ": $runs runs" "$scratch/log" ||
            fail "does not count $runs runs: tally: $(cat "$scratch/log")"
    done
fi
if is_due replica_counter fairlead-tls; then
    for sum in 1 2; do
        echo '+ + - ?' | "$scratch/replica_counter" "$scratch/replica" n1 "n1=127.0.0.1:$port" >"$scratch/log" 2>&1 &&
            [ "$(tail -n 1 "$scratch/log")" = $sum ] || fail "does not count to $sum: replica_counter: $(cat "$scratch/log")"
    done
fi
if is_due replica_scheduler fairlead-tls; then
    # The program ends with its input, so the input stays open until the job is done, or for a minute.
    : >"$scratch/log"
    {
        echo 1
        timeout 60 sh -c 'until grep -q "^finished job 1" "$0"; do sleep 0.1; done' "$scratch/log"
    } | "$scratch/replica_scheduler" "$scratch/scheduler" n1 "n1=127.0.0.1:$port" >"$scratch/log" 2>&1 &&
        grep -q "^finished job 1" "$scratch/log" || fail "does not finish a job: replica_scheduler: $(cat "$scratch/log")"
fi
# The data is of the same release: api-N is of 0.N.0.
open_data() { # KIND PROGRAM
    node "$here/../tools/released_data.mjs" "$1" "$scratch/$2" "0.${release##*-}.0" "$fairlead" >/dev/null || fail "fails: $2"
}
! is_due shards fairlead || open_data shards shards
! is_due replica_kv fairlead-tls || open_data kv replica_kv
try_twice grow "$port" "counted to 6" fairlead
try_twice threads "$port" "all counted to 800" fairlead
try_twice own_loop "$port" "^first" fairlead
try_twice queue "1 127.0.0.1:$port" "^added second" fairlead sqlite3

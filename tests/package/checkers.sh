#!/bin/sh
# Runs programs under ThreadSanitizer or valgrind, with the uninstrumented libraries of a build.
#
#   tests/package/checkers.sh BUILD gcc|clang|valgrind
set -eu
build=$(cd "$1" && pwd)
tool=$2
command -v "$tool" >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

fail() {
    cat log
    echo "FAILED: $*" >&2
    exit 1
}

run() { # STATUS PROGRAM ARGUMENTS...
    wanted=$1 status=0
    shift
    rm -rf n1 n2 n3
    timeout --foreground -s KILL 180 $launcher "$@" >log 2>&1 || status=$?
    [ $status = "$wanted" ] || fail "$* ended with $status, not $wanted"
}

if [ "$tool" = valgrind ]; then
    compile="cc -gdwarf-4 -pthread"
    launcher="valgrind -q --error-exitcode=66 --leak-check=full"
else
    compile="$tool -g -pthread -fsanitize=thread"
    # With much address-space randomization, the thread sanitizer of Debian 12 cannot place its shadow memory.
    launcher="setarch -R"
    $launcher true 2>/dev/null || launcher=
fi
export LD_LIBRARY_PATH="$build" TSAN_OPTIONS=
$compile -I"$root/include" -c "$root/examples/replica_counter.c" "$root/tests/package/checked_program.c"
$compile -o counter replica_counter.o -L"$build" -lfairlead-tls -lfairlead
$compile -o shared checked_program.o -L"$build" -lfairlead
$compile -o static checked_program.o "$build/libfairlead.a" $(pkg-config --libs libuv libxxhash)

echo '+ + + - ?' | run 0 ./counter n1 n1 n1=127.0.0.1:22331
[ "$(grep -x '[0-9]' log | xargs)" = "1 2 3 2 2" ] || fail "the counter has wrong results"
[ "$tool" != valgrind ] || [ "${FL_TEST_LONG:-}" = 1 ] || exit 0
run 0 ./static default
[ "$tool" != valgrind ] || exit 0
run 0 ./shared libuv
run 66 ./shared race
grep -q "SUMMARY: ThreadSanitizer: data race .* in read_state_directly" log || fail "the program's own race is not reported"

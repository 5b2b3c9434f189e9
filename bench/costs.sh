#!/bin/sh
# costs.sh - counts instructions with callgrind, and fails if a load takes 5 % more than in the last release. The release check runs it.
# Each load runs on one member with libuv, under the clock of costs_clock.c, so the counts do not depend on the machine's speed.
# But on a busy machine, a replica's threads may take more turns for each write.
#
#   set, get   a command of 50 clients, with a value of 128 bytes
#   turn       an idle node wakes up for one PING
#   replica    fl_replica_write() of 256 bytes, with all threads
#   fcall      a rate limiter, called by 50 clients
#   build      like replica, with a checksum and the option `build`, and long enough to include checkpoints
#   python     a blocking write of the Python package to a dict of 1,000 keys, likewise
#
# It prints "now.LOAD" and "before.LOAD" in instructions, and "more.LOAD" in percent. The profiles stay in BENCH_DIR, as now.LOAD.callgrind.
#
# BENCH_LOADS ("set get turn replica"). BENCH_BEFORE names a build with the same compiler and flags, or is "none". Without it, the
# script builds the last release from Git, in BENCH_BUILD/commits.
. "$(dirname "$0")/common.sh"
command -v valgrind >/dev/null || fail "valgrind is needed to count instructions: run tools/install-packages bench"

tools=$bench/../tools
loads=${BENCH_LOADS:-set get turn replica}
targets="fairlead fairlead_static"
case $loads in *python*) targets="$targets fairlead_python" ;; esac

build_last_release() {
    release=$("$tools/last-release") || fail "without that history, set BENCH_BEFORE to a build of the last release"
    BENCH_BEFORE=$("$tools/build-commit" "$tree" "$release" $targets)
    echo "# before    $("$BENCH_BEFORE/fairlead" --version | head -n 1), commit $release"
}

add_build() { # NAME BUILD_DIRECTORY
    trials=-DLACKS_TRIALS
    ! grep -q trial_only_reports "$(source_of "$2")/include/fairlead/replica.h" || trials=
    link_with "$2" "$1.replica" costs_replica.c $trials
    ln -sfn "$(realpath "$2")/python" "$work/$1.python"
    cp "$2/fairlead" "$work/$1.fairlead"
    [ "$("$tools/build-commit" "$2")" = "$("$tools/build-commit" "$tree")" ] ||
        fail "$2 has another compiler or other flags than $tree; unset BENCH_BEFORE to build the last release with the same ones"
    builds="${builds:-} $1"
}

cmake --build "$tree" -j"${JOBS:-$(nproc)}" --target $targets >&2
conditions
[ -n "${BENCH_BEFORE:-}" ] || build_last_release
add_build now "$tree"
[ "$BENCH_BEFORE" = none ] || add_build before "$BENCH_BEFORE"
compile_alone clock.so costs_clock.c -shared -fPIC
python3 "$bench/costs.py" "$(realpath "$work")" "$port" "$loads" $builds

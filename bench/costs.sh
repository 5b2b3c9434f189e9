#!/bin/sh
# costs.sh - counts instructions with callgrind, and fails if a load takes 5 % more than in the last release. The release check runs it.
# Each load runs on one member with libuv, under the clock of costs_clock.c, so the counts do not depend on the machine's speed or load.
#
#   set, get   a command of 50 clients, with a value of 128 bytes
#   turn       an idle node wakes up for one PING
#   replica    fl_replica_write() of 256 bytes, with all threads
#   fcall      a rate limiter, called by 50 clients; it is not among the default loads
#
# It prints "now.LOAD" and "before.LOAD" in instructions, and "more.LOAD" in percent. The profiles stay in BENCH_DIR, as now.LOAD.callgrind.
#
# BENCH_LOADS ("set get turn replica"). BENCH_BEFORE names a build with the same compiler and flags, or is "none". Without it, the
# script builds the last release from Git, in BENCH_BUILD/last-release.
. "$(dirname "$0")/common.sh"
command -v valgrind >/dev/null || fail "valgrind is needed to count instructions: run tools/install-packages bench"

settings_of() { # BUILD_DIRECTORY: the entries of CMake's cache that change the code.
    grep -E '^(CMAKE_BUILD_TYPE|CMAKE_C_COMPILER|CMAKE_C_FLAGS(_RELWITHDEBINFO|_RELEASE)?|FL_(LTO|PGO|SANITIZE|COVERAGE|CHECK_INVARIANTS)):' \
        "$1/CMakeCache.txt" | sed 's/:[A-Z]*=/=/'
}

build_last_release() {
    root=$(source_of "$tree")
    release=$("$root/tools/last-release") || fail "without that history, set BENCH_BEFORE to a build of the last release"
    from=$tree/last-release/$release
    if [ ! -d "$from" ]; then
        rm -rf "$tree/last-release"
        mkdir -p "$from.part"
        git -C "$root" archive "$release" | tar -x -C "$from.part"
        mv "$from.part" "$from"
    fi
    BENCH_BEFORE=$from/build
    generator=$(sed -n 's/^CMAKE_GENERATOR:INTERNAL=//p' "$tree/CMakeCache.txt")
    settings_of "$tree" | sed 's/^/-D/' | xargs -d '\n' cmake -G "$generator" -S "$from" -B "$BENCH_BEFORE" --log-level=WARNING >&2
    cmake --build "$BENCH_BEFORE" -j"${JOBS:-$(nproc)}" --target fairlead fairlead_static >&2
    echo "# before    $("$BENCH_BEFORE/fairlead" --version | head -n 1), commit $release"
}

add_build() { # NAME BUILD_DIRECTORY
    link_with "$2" "$1.replica" costs_replica.c -Wl,--wrap=fl_io_uring_create
    cp "$2/fairlead" "$work/$1.fairlead"
    [ "$(settings_of "$2")" = "$(settings_of "$tree")" ] ||
        fail "$2 has another compiler or other flags than $tree; unset BENCH_BEFORE to build the last release with the same ones"
    builds="${builds:-} $1"
}

cmake --build "$tree" -j"${JOBS:-$(nproc)}" --target fairlead fairlead_static >&2
conditions
[ -n "${BENCH_BEFORE:-}" ] || build_last_release
add_build now "$tree"
[ "$BENCH_BEFORE" = none ] || add_build before "$BENCH_BEFORE"
compile_alone clock.so costs_clock.c -shared -fPIC
python3 "$bench/costs.py" "$(realpath "$work")" "$port" "${BENCH_LOADS:-set get turn replica}" $builds

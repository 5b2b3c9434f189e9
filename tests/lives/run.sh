#!/bin/sh
# A seed is the same life everywhere: compilers, optimizations and sanitizers must agree on the hash of all that
# happened. Usage: run.sh [SEEDS]; the last line is "N passed, N failed".
#
# The release check compares ./build (usually gcc -O2) with two more builds. same.sh compares it with those that the tests
# have anyway: the sanitizers' by gcc, and the fuzzers' by clang.
set -u
cd "$(dirname "$0")/../.."
seeds=${1:-30}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# The floors of libfairlead-sim. They become an archive, from which the linker takes what the simulator uses.
sources=$(find src tests/lives -name '*.c' | grep -vE '^src/(cli|playground|tls|web)/')
libraries="-lxxhash -lcjson -lmd -lpthread -lm"
lua=$PWD/build/lua # As the build has made them (tools/lua).
lua_headers=$(sed -n 's/^FL_LUA_INCLUDE:[A-Z]*=//p' build/CMakeCache.txt)
first= passed=0 failed=0

live() { # NAME COMPILER FLAGS...
    name=$1
    shift
    mkdir "$scratch/$name"
    echo "$sources" | LUA=$lua LUA_HEADERS=$lua_headers xargs -P "$(nproc)" -n 16 sh -c '
        out=$0 flags=$1
        shift
        for source in "$@"; do
            $flags -std=c11 -ffp-contract=off -D_GNU_SOURCE -Iinclude -Isrc -I"$LUA" -I"$LUA_HEADERS" -c "$source" -o "$out/$(echo "$source" | tr / _).o" || exit 255
        done' "$scratch/$name" "$*" || return 1
    ar rcs "$scratch/$name/floors.a" "$scratch/$name"/src_*.o || return 1
    "$@" "$scratch/$name"/tests_*.o "$lua"/*.o "$scratch/$name/floors.a" -o "$scratch/$name/lives" $libraries || return 1
    "$scratch/$name/lives" "$seeds"
}

live_as_built() {
    cc -Iinclude tests/lives/main.c build/libfairlead-sim.a -o "$scratch/as-built" $libraries && "$scratch/as-built" "$seeds"
}

set -- ./build "gcc -O0" "clang -O3"
for variant; do
    if [ "$variant" = ./build ]; then
        hash=$(live_as_built)
    else
        hash=$(live "$(echo "$variant" | tr ' ,=' ___)" $variant)
    fi
    : "${first:=$hash}"
    if [ -n "$hash" ] && [ "$hash" = "$first" ]; then
        echo "ok      $hash  $variant"
        passed=$((passed + 1))
    else
        echo "FAILED  ${hash:-no hash}  $variant"
        failed=$((failed + 1))
    fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]

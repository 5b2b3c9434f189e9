#!/bin/sh
# Lua that the build compiles gives the results and counts of Debian 12's archives for x86-64, with each compiler and processor.
#
#   alike.sh [VARIANT...]   gcc, clang, musl, aarch64-gcc, aarch64-clang; without any, all of them
#
# Each variant builds the keyspace in build/alike, and applies the same commands, at a recent level and at the first with
# scripts, which has no os.clock(). It needs Debian 12 on x86-64, and ends with status 77 elsewhere.
set -eu
cd "$(dirname "$0")/../.."
out=$PWD/build/alike
project=tests/platforms/alike/CMakeLists.txt
[ $# != 0 ] || set -- gcc clang musl aarch64-gcc aarch64-clang
[ "$(dpkg --print-architecture 2>/dev/null)" = amd64 ] && grep -qs bookworm /etc/os-release || {
    echo "skipped: it needs Debian 12 on x86-64"
    exit 77
}
level() { sed -n "s/^#define $1 \([0-9]*\).*/\1/p" src/keyspace/entry/levels.h; }

quietly() {
    "$@" >"$out/log" 2>&1 || {
        tail -n 40 "$out/log"
        echo "FAILED: $*"
        exit 1
    }
}

answer() { # VARIANT RUNNER OPTION...
    tree=$out/$1 runner=$2
    shift 2
    quietly cmake -G Ninja -S "${project%/*}" -B "$tree" -DCMAKE_C_FLAGS="${CFLAGS:--O2}" -DLIBMD="$out/libmd/libmd-1.0.4" "$@"
    quietly cmake --build "$tree" -j"${JOBS:-$(nproc)}"
    for level in "$(level FL__JSON_ARRAYS_LEVEL)" "$(level FL__SCRIPT_LEVEL)"; do
        $runner "$tree/apply" "$level" <"$out/calls"
    done >"$tree/answers"
}

mkdir -p "$out"
tools/install-packages build platforms musl aarch64
quietly sh tests/package/sources.sh "$PWD/build/archives"
[ -d "$out/libmd/libmd-1.0.4" ] || quietly tools/debian-source "$out/libmd" libmd
node tests/platforms/alike/calls.mjs >"$out/calls"
answer debian env -DFL_LUA_INCLUDE=/usr/include/lua5.1 -DFL_LUA_LIBRARY="$(gcc -print-file-name=liblua5.1.a)" \
    -DFL_LUA_CJSON="$(gcc -print-file-name=liblua5.1-cjson.a)"
standard=$(sed -n 's/^#define FL__KNOWN_ANSWERS_STANDARD 0x\(.*\)u/\1/p' src/keyspace/apply/known_answers.h)
quietly grep -q "^known answers: $standard" "$out/debian/answers"
[ $((100 * $(grep -c '^-' "$out/debian/answers"))) -lt "$(wc -l <"$out/debian/answers")" ] || {
    echo "FAILED: many of the scripts do not run to their end; see $out/debian/answers"
    exit 1
}

passed=0 failed=0
for variant; do
    qemu="qemu-aarch64 -L /usr/aarch64-linux-gnu"
    case $variant in
    gcc | clang) runner=env options=-DCMAKE_C_COMPILER=$variant ;;
    musl) runner=env options=-DCMAKE_C_COMPILER=musl-gcc ;;
    aarch64-gcc) runner=$qemu options=-DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc ;;
    aarch64-clang) runner=$qemu options="-DCMAKE_C_COMPILER=clang -DCMAKE_C_COMPILER_TARGET=aarch64-linux-gnu" ;;
    *) echo "alike.sh: there is no variant $variant" >&2 && exit 2 ;;
    esac
    # shellcheck disable=SC2086 # Several words.
    answer "$variant" "$runner" -DFL_SOURCES="$PWD/build/archives" $options
    if diff "$out/debian/answers" "$out/$variant/answers" >"$out/$variant/differences"; then
        echo "ok: $variant, $(wc -l <"$out/$variant/answers") answers"
        passed=$((passed + 1))
    else
        head -n 12 "$out/$variant/differences"
        echo "FAILED: $variant differs in $(grep -c '^>' "$out/$variant/differences") answers; see $out/$variant/differences"
        failed=$((failed + 1))
    fi
done
echo "$passed passed, $failed failed"
[ $failed = 0 ]

#!/bin/sh
# FL_LIBRARY_ONLY on a machine that has the development files of libuv and xxHash, and of nothing else; later also of OpenSSL.
#
#   library_only.sh VERSION
set -eu
command -v c++ >/dev/null || { echo "skipped: g++ is not installed" && exit 77; }
version=$1
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

quietly() {
    "$@" >log 2>&1 || fail "$*: $(cat log)"
}

offer() { # MODULE...
    for module; do
        cp "$(env -u PKG_CONFIG_LIBDIR pkg-config --variable=pcfiledir "$module")/$module.pc" modules
    done
}

install_library() {
    quietly cmake -S "$here/../.." -B tree -DFL_LIBRARY_ONLY=ON -DCMAKE_BUILD_TYPE=None -DCMAKE_INSTALL_LIBDIR=lib
    if grep -iE '^\w*(lua|microhttpd|cjson|libmd|zstd|unistring|libedit|sqlite|hiredis|wasm|gzip)\w*:(INTERNAL|(FILE)?PATH)' \
        tree/CMakeCache.txt; then
        fail "CMake has looked for what only the program needs"
    fi
    quietly cmake --build tree -j2
    quietly cmake --install tree --prefix "$scratch/prefix"
}

has_component() {
    quietly cmake -S "$here/bare" -B bare -DCMAKE_PREFIX_PATH="$scratch/prefix" -DCOMPONENT="$1"
    grep -qF -- "-- $1 is there" log
}

mkdir modules
offer libuv libxxhash
export PKG_CONFIG_LIBDIR="$scratch/modules:$scratch/prefix/lib/pkgconfig" LD_LIBRARY_PATH="$scratch/prefix/lib"
install_library
[ -z "$(find prefix -name 'bin' -o -name '*fairlead-tls*')" ] || fail "it installs more than the library"
# Only fiber.c may use these functions: without glibc, it declares them weak.
! nm -A --undefined-only prefix/lib/libfairlead.a | grep -v 'fiber\.c\.o' | grep -E '(get|make|swap)context' ||
    fail "musl lacks these functions"
has_component static && ! has_component tls && has_component sim || fail "find_package: $(cat log)"
quietly cmake --build bare
quietly bare/bare

[ "$(pkg-config --modversion fairlead)" = "$version" ] || fail "pkg-config does not know version $version"
quietly c++ -std=c++11 -Wall -Wextra -Wpedantic -Werror prefix/share/doc/fairlead/examples/tally.cpp -o tally \
    $(pkg-config --cflags --libs fairlead)
for count in 1 2; do
    quietly ./tally data
    grep -qx "Fairlead $version: $count runs, term [0-9]*" log || fail "the example in C++ printed: $(cat log)"
done

# The simulator needs neither Lua nor cJSON: with a program's state machine, and with its own.
quietly cc prefix/share/doc/fairlead/examples/counter_sim.c -o counter_sim $(pkg-config --cflags --libs fairlead-sim)
quietly ./counter_sim 1 3
quietly cc "$here/../lives/main.c" -o seeds $(pkg-config --cflags --libs fairlead-sim)
quietly ./seeds 5

offer openssl libssl libcrypto
install_library
has_component tls && has_component tls-static || fail "find_package with OpenSSL: $(cat log)"
quietly cc prefix/share/doc/fairlead/examples/counter_node.c -o counter_node $(pkg-config --cflags --libs fairlead-tls)
echo "the library builds by itself"

#!/bin/sh
# The server builds where Debian's libraries are missing: as a user without root, with conda-forge's newest gcc, CMake and
# libraries, and with the sources from a web server on loopback. It installs, and gives each entry the meaning that BINARY does.
#
#   without_debian.sh BINARY
#
# It needs root, to change the user and to have a network of its own; apt, for the sources; and micromamba. Status 77 means skipped.
set -eu
binary=$(realpath "$1")
cd "$(dirname "$0")/../.."
root=$PWD

quietly() {
    "$@" >"$scratch/log" 2>&1 || {
        tail -n 40 "$scratch/log"
        echo "FAILED: $*"
        exit 1
    }
}

if [ $# = 1 ]; then
    [ "$(id -u)" = 0 ] && command -v micromamba >/dev/null && command -v apt-get >/dev/null || {
        echo "skipped: this needs root, micromamba and apt"
        exit 77
    }
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    chmod 755 "$scratch"
    quietly sh tests/package/sources.sh "$root/build/archives"
    quietly micromamba create -y -p "$scratch/conda" --override-channels -c conda-forge gcc cmake ninja pkg-config libuv xxhash \
        openssl libmd libmicrohttpd libunistring zstd
    mkdir "$scratch/source" "$scratch/home"
    git ls-files -z | xargs -0 cp -P --parents -t "$scratch/source"
    chown nobody "$scratch/home"
    unshare --net --mount sh "$root/tests/package/without_debian.sh" "$binary" "$scratch"
    exit
fi

scratch=$2 home=$2/home conda=$2/conda
ip link set lo up
python3 -m http.server --bind 127.0.0.1 --directory build/archives 7000 >"$scratch/requests" 2>&1 &
server=$!
trap 'kill $server' EXIT

# The user sees none of Debian's headers, and no description of its libraries.
mount -t tmpfs none /usr/include
as_user() {
    quietly setpriv --reuid nobody --regid nogroup --clear-groups env -i -C "$home" PATH="$conda/bin:/usr/bin" CC=gcc \
        PKG_CONFIG_LIBDIR="$conda/lib/pkgconfig" PKG_CONFIG_PATH="$home/prefix/lib/pkgconfig" LDFLAGS="-Wl,-rpath,$conda/lib" "$@"
}
quietly python3 -c 'import socket, time
for _ in range(300):
    if socket.socket().connect_ex(("127.0.0.1", 7000)) == 0: break
    time.sleep(0.1)'

as_user cmake -G Ninja -S "$scratch/source" -B tree -DFL_SOURCES=http://127.0.0.1:7000 -DCMAKE_BUILD_TYPE=None \
    -DCMAKE_C_FLAGS="${CFLAGS:--O1}" -DFL_WASM_CLANG=OFF -DCMAKE_PREFIX_PATH="$conda" \
    -DCMAKE_INSTALL_PREFIX="$home/prefix" -DCMAKE_INSTALL_LIBDIR=lib
as_user cmake tree
quietly test "$(grep -c 'GET .*tar.gz.* 200' "$scratch/requests")" = 3
echo "ok: each of three sources is downloaded once, for $("$conda/bin/gcc" --version | head -n 1)"
as_user cmake --build tree -j"${JOBS:-$(nproc)}"
as_user cmake --install tree
echo "ok: it builds and installs"

# The simulator's library contains Lua and cJSON.
cat >"$home/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 3.25)
project(lives C)
find_package(fairlead REQUIRED COMPONENTS sim)
add_executable(lives $scratch/source/tests/lives/main.c)
target_link_libraries(lives fairlead::sim)
END
as_user cmake -G Ninja -B lives -DCMAKE_PREFIX_PATH="$home/prefix"
as_user cmake --build lives
as_user lives/lives 1
as_user sh -c 'gcc "$0" $(pkg-config --cflags --libs fairlead-sim) -o by-pkg-config' "$scratch/source/tests/lives/main.c"
echo "ok: programs link with libfairlead-sim"

node tests/platforms/two_builds.mjs "$binary" "$home/prefix/bin/fairlead"

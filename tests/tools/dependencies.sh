#!/bin/sh
# dependencies.sh LIBLUA LIBCJSON: the build refuses a wrong source and a Lua that imports something unknown, and names all that it
# lacks at once. Nothing is downloaded.
set -u
cd "$(dirname "$0")/../.." || exit
lua=${1:-} cjson=${2:-}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export FL_SOURCES="$scratch/archives"
mkdir "$FL_SOURCES" "$scratch/none"
passed=0 failed=0

check() { # TITLE COMMAND...
    title=$1
    shift
    if "$@"; then
        passed=$((passed + 1))
    else
        cat "$scratch/said"
        echo "FAILED: $title"
        failed=$((failed + 1))
    fi
}

refuses() { # OPTIONS TEXT...
    # shellcheck disable=SC2086 # Several words.
    ! cmake -S . -B "$scratch/tree" $1 >"$scratch/said" 2>&1 || return
    shift
    [ "$(grep -c '^CMake Error' "$scratch/said")" = 1 ] || return
    for text; do
        tr -s '\n ' ' ' <"$scratch/said" | grep -qF -e "$text" || return
    done
}

renamed() { # NAME=OTHER...: makes a Lua that imports other names
    printf '%s\n' "$@" | tr = ' ' >"$scratch/names"
    objcopy --redefine-syms="$scratch/names" "$lua" "$scratch/lua.a"
}

is_led() { # OBJECT HOOK
    nm -u "$scratch/lua/$1.o" | grep -q " fl__sandbox_$2\$"
}

redirects_newer_names() {
    renamed strtoul=__isoc23_strtoul memcmp=bcmp &&
        tools/lua "$scratch/lua.a" "$cjson" "$scratch/lua" ar nm objcopy >"$scratch/said" 2>&1 &&
        is_led lbaselib strtoul && is_led lobject strtoul && is_led lstring compare
}

refuses_unknown_imports() {
    renamed strcoll=strcoll_l strpbrk=malloc &&
        refuses "-DFL_LUA_LIBRARY=$scratch/lua.a -DFL_LUA_CJSON=$cjson" "lvm.o imports strcoll_l" "lstrlib.o imports malloc" -DFL_FROM_SOURCE=ON
}

refuses_wrong_sum() {
    tar -czf "$FL_SOURCES/lua-5.1.5.tar.gz" NOTICE &&
        refuses -DFL_FROM_SOURCE=ON "lua-5.1.5.tar.gz: its SHA-256 is" "cJSON-1.7.19.tar.gz, from https:" -DFL_SOURCES= &&
        [ -z "$(ls "$scratch/tree/sources")" ]
}

names_all() {
    printf 'Name: libuv\nDescription: old\nVersion: 1.43.0\n' >"$scratch/none/libuv.pc"
    echo 'set(CMAKE_SIZEOF_VOID_P 4)' >"$scratch/small.cmake"
    (
        export PKG_CONFIG_LIBDIR="$scratch/none" PKG_CONFIG_PATH=
        refuses "--fresh -DFL_GZIP=OFF -DFL_UNISTRING_LIBRARY=OFF -DCMAKE_PROJECT_INCLUDE=$scratch/small.cmake" 64-bit \
            "libuv 1.44" xxhash-devel OpenSSL libmd-devel libmicrohttpd libunistring libzstd gzip cJSON-1.7.19 -DFL_LIBRARY_ONLY=ON
    )
}

library_gets_no_source() {
    refuses "-DFL_LIBRARY_ONLY=ON -DFL_FROM_SOURCE=ON -DPKG_CONFIG_EXECUTABLE=false" pkg-config && ! grep -q 'tar\.gz' "$scratch/said"
}

# `./run` installs only what the program needs, and CI has all libraries of the tests.
configures_without() { # PACKAGE...
    printf '#!/bin/sh\nfor word; do case " %s " in *" $word "*) exit 1 ;; esac; done\nexec pkg-config "$@"\n' "$*" >"$scratch/pkg-config"
    chmod +x "$scratch/pkg-config"
    cmake -S . -B "$scratch/tree" --fresh -DPKG_CONFIG_EXECUTABLE="$scratch/pkg-config" >"$scratch/said" 2>&1 &&
        ! grep -q "^$1_FOUND:INTERNAL=1" "$scratch/tree/CMakeCache.txt"
}

if [ -e "$lua" ] && [ -e "$cjson" ]; then
    check "newer names of strtoul and memcmp are redirected" redirects_newer_names
    check "unknown imports are refused" refuses_unknown_imports
else
    echo "skipped: two cases need the system's static Lua and lua-cjson"
fi
check "an archive with a wrong sum is not opened" refuses_wrong_sum
check "one message names all that is lacking" names_all
check "the library alone gets no source" library_gets_no_source
check "the libraries of tests and examples may be missing" configures_without sqlite3 hiredis cmocka raft
check "they may also be missing beside cmocka" configures_without sqlite3 hiredis raft
check "another system is refused" refuses "--fresh -DCMAKE_SYSTEM_NAME=FreeBSD" "need Linux" "./run figures"
echo "$passed passed, $failed failed"
[ $failed = 0 ]

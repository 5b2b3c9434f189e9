#!/bin/sh
# Fairlead's source as part of another project: as a folder of it, and fetched from a git repository. On a machine that has the
# development files of libuv and xxHash, and of nothing else that the program needs; for the fetched source, also of OpenSSL.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
source=$(cd "$here/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

# The source as it is here, committed or not.
repository=$scratch/repository
mkdir "$repository" "$scratch/pkgconfig"
(cd "$source" && git ls-files -z --cached --others --exclude-standard 2>/dev/null || true) >"$scratch/files"
if ! [ -s "$scratch/files" ]; then
    echo "skipped: this is no git repository, and none can be made of it"
    exit 77
fi
(cd "$source" && tar --null --ignore-failed-read -T "$scratch/files" -cf - 2>/dev/null) | tar -xf - -C "$repository"
git -C "$repository" init -q -b main
git -C "$repository" add -A
git -C "$repository" -c user.name=test -c user.email=test@localhost commit -q -m "As it is"

for module in libuv libxxhash; do
    cp "$(pkg-config --variable=pcfiledir $module)/$module.pc" "$scratch/pkgconfig"
done
openssl_modules=$(pkg-config --variable=pcfiledir openssl)
export PKG_CONFIG_LIBDIR="$scratch/pkgconfig"

# Ninja starts fewer processes than make. library_only.sh uses make.
! command -v ninja >/dev/null || export CMAKE_GENERATOR=Ninja

wanted="the outcome is unknown, 1000 ms"
files="libfairlead.so.1 shared static"
for way in "FOLDER=$repository" "REPOSITORY=file://$repository"; do
    build=$scratch/${way%%=*}
    cmake -S "$here/part" -B "$build" -D"$way" -DCMAKE_BUILD_TYPE=None >"$scratch/log" 2>&1 &&
        cmake --build "$build" -j2 >>"$scratch/log" 2>&1 || fail "$way: $(cat "$scratch/log")"
    for program in static shared; do
        said=$("$build/$program") || fail "$way: $program ended with $?"
        [ "$said" = "$wanted" ] || fail "$way: $program printed \"$said\", not \"$wanted\""
    done
    # Nothing is built, installed or tested that nobody asked for.
    [ -z "$(find "$build" -name 'libfl_server.a' -o -name 'libfl_sim.a' -o -name 'core.wasm')" ] || fail "$way: it builds more than the library"
    cmake --install "$build" --prefix "$scratch/installed" >"$scratch/log" || fail "$way: $(cat "$scratch/log")"
    installed=$(find "$scratch/installed" -type f -printf '%f\n' | LC_ALL=C sort | xargs)
    [ "$installed" = "$files" ] || fail "$way: it installs $installed"
    ctest --test-dir "$build" 2>&1 | grep -q "No tests were found" || fail "$way: its tests became the project's"
    # The installed programs start without the build tree, also from another place.
    rm -rf "$build" "$scratch/moved"
    mv "$scratch/installed" "$scratch/moved"
    [ "$("$scratch/moved/bin/shared")" = "$wanted" ] || fail "$way: the installed program does not start"
    if objdump -p $(find "$scratch/moved" -type f) | awk '$1 ~ /^R(UN)?PATH$/ { print ":" $2 ":" }' | grep -F -e :: -e "$scratch"; then
        fail "$way: an installed file looks for libraries in the current directory, or in the build tree"
    fi
    for module in openssl libssl libcrypto; do
        cp "$openssl_modules/$module.pc" "$scratch/pkgconfig"
    done
    files="counter libfairlead-tls.so.1 $files"
done
"$scratch/moved/bin/counter" 2>&1 | grep -q '^usage' || fail "the installed program with TLS does not start"
echo "the source is part of others"

#!/bin/sh
# sources.sh DIRECTORY: puts the archives of tools/sources.cmake there, from Debian's source packages. So tests need no other site.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
[ ! -e "$1/cJSON-1.7.19.tar.gz" ] || exit 0
"$root/tools/debian-source" "$1/12" lua5.1 lua-cjson
SUITE=forky "$root/tools/debian-source" "$1/14" cjson
cd "$1"
cp 12/lua5.1_5.1.5.orig.tar.gz lua-5.1.5.tar.gz
cp 12/lua-cjson_2.1.0+dfsg.orig.tar.gz lua-cjson-2.1.0.tar.gz
cp 14/cjson_1.7.19.orig.tar.gz cJSON-1.7.19.tar.gz || {
    echo "Debian 14 has another cJSON now: pin that version in tools/sources.cmake, and here" >&2
    exit 1
}
rm -rf 12 14

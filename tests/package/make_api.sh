#!/bin/sh
# Stores the public headers and the examples of a release as tests/package/api-N.tar.xz, for api.sh and the Python tests,
# and removes the archive of the release before it. They are in an archive so that a search of the project finds only living code.
#
#   tests/package/make_api.sh "$(tools/last-release)"     the argument is the commit of release 0.N.0
set -eu
[ $# = 1 ] || { echo "usage: $0 COMMIT" >&2 && exit 2; }
commit=$1
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

git -C "$here/../.." archive "$commit" include/fairlead examples | tar -x -C "$scratch"
name=api-$(sed -n 's/^#define FL_VERSION_MINOR \([0-9]*\).*/\1/p' "$scratch/include/fairlead/raft.h")
mkdir "$scratch/$name"
mv "$scratch/include" "$scratch/$name"
rm "$scratch/$name/include/fairlead/server.h" # It is not installed, so it promises nothing.
(cd "$scratch/examples" && cp ./*.c ./*.cpp ./*.h python/*.py "$scratch/$name")
rm -f "$here"/api-*.tar.xz
# With a fixed order, owner, mode and time, the same files always give the same archive.
tar -cJf "$here/$name.tar.xz" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime=@0 -C "$scratch" "$name"
echo "$here/$name.tar.xz"

#!/bin/sh
# Stores the public headers and some examples of a release as tests/package/api-N.tar.xz, for api.sh. They are in an
# archive so that a search of the project finds only living code.
#
#   tests/package/make_api.sh COMMIT EXAMPLE...     COMMIT is release 0.N.0; EXAMPLE is a path below examples/
#   tests/package/make_api.sh "$(tools/last-release)" words.c queue.c 'sqlite_*.h' python/dictionary.py
#
# Name the examples that api.sh and the Python tests run, and the headers that they include.
# `tar -tf tests/package/api-11.tar.xz` shows the choice for an earlier release.
set -eu
[ $# -ge 2 ] || { echo "usage: $0 COMMIT EXAMPLE..." >&2 && exit 2; }
commit=$1
shift
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

git -C "$here/../.." archive "$commit" include/fairlead examples | tar -x -C "$scratch"
name=api-$(sed -n 's/^#define FL_VERSION_MINOR \([0-9]*\).*/\1/p' "$scratch/include/fairlead/raft.h")
[ ! -e "$here/$name.tar.xz" ] || { echo "$here/$name.tar.xz exists, and a stored release never changes" >&2 && exit 1; }
mkdir "$scratch/$name"
mv "$scratch/include" "$scratch/$name"
rm "$scratch/$name/include/fairlead/server.h" # It is not installed, so it promises nothing.
for example in "$@"; do
    cp "$scratch"/examples/$example "$scratch/$name" # Without quotes, since it may be a pattern.
done
# With a fixed order, owner, mode and time, the same files always give the same archive.
tar -cJf "$here/$name.tar.xz" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime=@0 -C "$scratch" "$name"
echo "$here/$name.tar.xz"

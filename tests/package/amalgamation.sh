#!/bin/sh
# The two files of `make amalgamation` are the whole core: with nothing else, they repair the logs of Figure 7.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

"$root/tools/amalgamate" .
cc -std=c11 -Wall -Wextra -Wpedantic -Wshadow -Werror -c fairlead/raft.c
cc -I. "$root/examples/figure7.c" raft.o -o figure7
./figure7

# A program's own fl_panic() takes the place of the default.
cc -I. "$root/examples/figure7.c" "$root/src/io/panic.c" raft.o -o figure7
cc -std=c11 -ffreestanding -nostdinc -isystem "$(cc -print-file-name=include)" -fsyntax-only fairlead/raft.c

# Other systems declare more in <stdio.h>, as FreeBSD does truncate().
cc -D_GNU_SOURCE -include unistd.h -fsyntax-only fairlead/raft.c

# Other compilers than gcc and clang get no extension of these two.
sed '/^#include/d' fairlead/raft.h fairlead/raft.c | cc -U__GNUC__ -U__clang__ -E -P - >plain.c
! grep -E '__(attribute|builtin|asm|typeof)' plain.c

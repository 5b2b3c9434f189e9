#!/bin/sh
# The examples compile without a warning as a reader compiles them: with -Wall, by gcc and clang, at each optimization level.
set -eu
cd "$(dirname "$0")/../.."
for compiler in gcc clang; do
    command -v $compiler >/dev/null || { echo "skipped: $compiler is not installed" && exit 77; }
done
status=0
for example in examples/*.c; do
    for compiler in gcc clang; do
        # The warnings of gcc depend on its optimizer. Those of clang do not, so clang need not generate code.
        mode=-S
        levels="-O0 -O1 -O2 -O3 -Os -Og"
        [ $compiler = gcc ] || mode=-fsyntax-only levels=-O2
        for level in $levels; do
            $compiler -Wall -Werror $level -Iinclude $mode "$example" -o /dev/null || {
                echo "FAILED: $compiler -Wall $level $example"
                status=1
            }
        done
    done
done
exit $status

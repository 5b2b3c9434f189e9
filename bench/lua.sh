#!/bin/sh
# lua.sh - whether the work that is counted for scripts follows real work. Each function and operator of Lua runs with small, large
# and many arguments: see lua_cases.h. Prints a remark for each case, and least, median and most of:
#
#   lua.instructions   instructions for each counted unit, by callgrind; fails if a case is above four times the median
#   lua.time           nanoseconds of processor time for each unit
#   lua.unpaused       the longest stretch of a case in which the node could not pause it
#   lua.peak           the memory that the sandbox used
#
# It also prints the processor time for L libraries of F functions each:
#
#   lua.fcall.LxF      of one FCALL, if the calls alternate between the libraries
#   lua.load.LxF       of loading them all
. "$(dirname "$0")/common.sh"
[ -e /usr/include/valgrind/callgrind.h ] || { echo "error: callgrind counts the instructions: apt-get install valgrind" >&2; exit 1; }
cmake "$tree" >/dev/null # It may have been configured before valgrind was there.
cmake --build "$tree" --target bench_lua bench_lua_functions >&2
program=$tree/bench/bench_lua

"$tree/bench/bench_lua_functions"
"$program" 30000000 >"$work/timed"
valgrind --tool=callgrind --combine-dumps=yes --dump-line=no --callgrind-out-file="$work/callgrind" \
    "$program" 500000 >"$work/counted" 2>"$work/errors" || { cat "$work/errors" >&2; exit 1; }
python3 "$bench/lua.py" "$work"

#!/bin/sh
# Programs that were built differently live the same lives of servers and of cores. Usage: same.sh PROGRAM PROGRAM...; the last
# line is "N passed, N failed".
set -u
seeds=5 # They are slow under the thread sanitizer, and other tests check what happens in them.
[ "${FL_TEST_BRIEF:-0}" = 1 ] || seeds=30
cores=${FL_TEST_CORES:-$seeds}

hash_of() { # PROGRAM WHAT SEEDS
    output=$("$1" sim fuzz --what "$2" --seeds "1..$3") && echo "$output" | sed -n 's/.*hash //p' | grep .
}

first= passed=0 failed=0
for program in "$@"; do
    hash=$(hash_of "$program" servers $seeds) && hash="$hash $(hash_of "$program" cores $cores)" || hash=
    : "${first:=$hash}"
    if [ -n "$hash" ] && [ "$hash" = "$first" ]; then
        echo "ok      $hash  $program"
        passed=$((passed + 1))
    else
        echo "FAILED  ${hash:-no hash}  $program"
        failed=$((failed + 1))
    fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]

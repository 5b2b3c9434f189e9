#!/bin/sh
# The encrypted counter of docs/library/event-loop.md on three nodes, each a build of examples/counter_node.c. The third first comes with a
# certificate of another CA, and is refused with the reason.
#
#   counter.sh FAIRLEAD PROGRAM PROGRAM PROGRAM
set -eu
scratch=$(mktemp -d)
processes=
trap 'kill $processes 2>/dev/null || true; wait; rm -rf "$scratch"' EXIT
cd "$scratch"

await() { # PATTERN FILE
    for _ in $(seq 600); do
        ! grep -qE "$1" "$2" || return 0
        sleep 0.1
    done
    echo "FAILED: no line \"$1\" in: $(cat "$2")" >&2
    exit 1
}

start() { # PROGRAM CERTIFICATES NUMBER [FOURTH-ADDRESS]
    : >"$2-$3.log"
    "$1" --tls "$2" "data-$2-$3" "$3" 127.0.0.1:22321 127.0.0.1:22322 127.0.0.1:22323 ${4:+"$4"} >"$2-$3.log" 2>&1 &
    processes="$processes $!"
}

"$1" tls init node-1 node-2 node-3 --dir own >/dev/null
"$1" tls init node-3 --dir other >/dev/null
start "$2" own 1
start "$3" own 2
start "$4" other 3
await "the peer port.*(certificate|CA)" other-3.log
kill $!
wait $!
start "$4" own 3
for number in 1 2 3; do
    await "the counter is [1-9]" "own-$number.log"
done

# A fourth node joins with a longer list, and the third replaces itself after the loss of its directory.
kill $!
wait $!
rm -r data-own-3
start "$4" own 3
"$1" tls init node-4 --dir own >/dev/null
start "$2" own 4 127.0.0.1:22324
for number in 3 4; do
    await "has found the cluster" "own-$number.log"
    await "the counter is [1-9]" "own-$number.log"
done
await "lacks the voters node-4" own-1.log

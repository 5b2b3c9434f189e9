#!/bin/sh
# The web view's tests: run.sh BINARY. The page's pure parts in Node.js; then, in a browser, the playground that BINARY
# serves and the page of a cluster of three nodes. FL_SCREENSHOTS=DIR: pictures of the page are written there.
# Needs Node.js 18 or later and Chromium (or CHROMIUM=PATH); the npm packages are installed on first use. Last line: "N passed,
# N failed".
set -u
here=$(cd "$(dirname "$0")" && pwd)
binary=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
passed=0
failed=0
limit=900 # Seconds: what hangs is a failure, not a wait; none takes a third of them.
logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT

# What a program printed, which fails as a whole, or says "N passed, N failed" at its end.
tally() { # STATUS LOG NAME
    last=$(tail -n 1 "$2")
    [ "$1" = 0 ] || "$here/../../tools/failed" "web test: $3" "$2"
    if expr "$last" : '[0-9]* passed, [0-9]* failed$' >/dev/null; then
        sed '$d' "$2"
        passed=$((passed + ${last%% *}))
        failed=$((failed + $(echo "$last" | sed 's/.*, \([0-9]*\) failed/\1/')))
        [ "$1" = 0 ] || [ "${last##*, }" != "0 failed" ] || failed=$((failed + 1))
    elif [ "$1" = 0 ]; then
        passed=$((passed + 1))
    else
        cat "$2"
        failed=$((failed + 1))
    fi
}

run() {
    echo "web test: $*"
    timeout --foreground -k 10 "$limit" "$@" >"$logs/log" 2>&1
    tally $? "$logs/log" "$*"
}

finish() {
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ]
    exit
}

for test in "$here"/*_test.mjs; do
    run node --test "$test"
done
[ -f "$here/parity.mjs" ] && run node "$here/parity.mjs"

if ! [ -d "$here/node_modules/puppeteer-core" ] || ! [ -d "$here/node_modules/axe-core" ]; then
    said=$(cd "$here" && npm ci --no-audit --no-fund 2>&1) || {
        echo "$said"
        echo "error: npm could not install what drives the browser"
        failed=$((failed + 1))
        finish
    }
fi
CHROMIUM_SHELL=${CHROMIUM:-$(command -v chromium-headless-shell)} # See launch() in browser.mjs.
CHROMIUM=${CHROMIUM:-$(command -v chromium)} || {
    echo "error: there is no Chromium (apt-get install chromium, or CHROMIUM=PATH): the page was not tested in a browser"
    failed=$((failed + 1))
    finish
}
export CHROMIUM CHROMIUM_SHELL="${CHROMIUM_SHELL:-$CHROMIUM}"

[ "${FL_TEST_LONG:-0}" = 1 ] || export FAIRLEAD_SEGMENT_SIZE=4MiB # New nodes fill their log files with zeros.

# Each has a browser and ports of its own, and waits for them half of the time: all run at once.
printf '%s\n' scenarios playground stories looks live | xargs -n 1 -P 5 sh -c '
    started=$(date +%s)
    timeout --foreground -k 10 "$0" node "$1/$4.mjs" "$2" >"$3/$4" 2>&1
    status=$?
    [ $status != 124 ] || echo "FAILED: it did not end in $0 s" >>"$3/$4"
    [ -z "${FL_TEST_TIMES:-}" ] || echo "$(($(date +%s) - started)) web test: $1/$4.mjs" >>"$FL_TEST_TIMES"
    echo $status >"$3/$4.status"' "$limit" "$here" "$binary" "$logs"
for name in scenarios playground stories looks live; do
    echo "web test: node $here/$name.mjs $binary"
    tally "$(cat "$logs/$name.status")" "$logs/$name" "$here/$name.mjs"
done
finish

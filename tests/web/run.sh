#!/bin/sh
# run.sh SCRIPT BINARY: runs one test of the web page in a browser. tests.cmake lists the tests.
#
# They need Node.js 18 or later, Chromium (or CHROMIUM=PATH) and `tools/npm-install tests/web`. With FL_SCREENSHOTS=DIR,
# pictures of the page are written there.
set -eu

skip() {
    echo "skipped: $1"
    exit 77
}

command -v node >/dev/null && [ -f "$(dirname "$0")/node_modules/.installed" ] ||
    skip "Node.js or its modules are not installed; run tools/npm-install tests/web"
CHROMIUM_SHELL=${CHROMIUM:-$(command -v chromium-headless-shell || true)} # See launch() in browser.mjs.
CHROMIUM=${CHROMIUM:-$(command -v chromium)} || skip "Chromium is not installed; install it, or set CHROMIUM=PATH"
export CHROMIUM CHROMIUM_SHELL="${CHROMIUM_SHELL:-$CHROMIUM}"
unset NODE_EXTRA_CA_CERTS # Node.js would parse these certificates at each start. The tests use only their own.
exec node "$1" "$(realpath "$2")"

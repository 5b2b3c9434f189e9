#!/bin/sh
# prometheus.sh DIRECTORY: prints a directory that has the programs prometheus and promtool.
# If they are not installed, it unpacks Debian's package into DIRECTORY. Installing the package would start a system service.
set -eu

if promtool=$(command -v promtool) && [ -x "$(dirname "$promtool")/prometheus" ]; then
    dirname "$promtool"
    exit
fi
if [ ! -x "$1/usr/bin/promtool" ]; then
    download=$(mktemp -d "$1.XXXXXX")
    trap 'rm -rf "$download"' EXIT
    apt-cache show prometheus >/dev/null 2>&1 || apt-get -q update >&2 # A new system has no lists of packages.
    (cd "$download" && apt-get -q download prometheus && dpkg-deb -x prometheus_*.deb files) >&2
    [ -x "$download/files/usr/bin/promtool" ]
    mv -T "$download/files" "$1"
fi
echo "$1/usr/bin"

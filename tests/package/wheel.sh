#!/bin/sh
# Installs the wheel of `make wheel` with pip, and uses it as the README and the manual say: wheel.sh DIRECTORY
#
# DIRECTORY has the wheel. The system has only glibc 2.28, the oldest that the wheel's name allows, and a Python: first the oldest,
# then the newest. It has no shell, no compiler and no network but loopback, and the user is not root.
# The test needs root and micromamba, and nothing is left of it (apart.sh).
set -eu
here=$(cd "$(dirname "$0")" && pwd)
if [ -z "${APART:-}" ]; then
    command -v micromamba >/dev/null || { echo "skipped: micromamba is not installed"; exit 77; }
    exec sh "$here/apart.sh" 600 sh "$0" "$@"
fi
wheel=$(echo "$1"/fairlead-*.whl)
root=$APART/root
said=$APART/said

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

make_system() { # PYTHON_VERSION
    micromamba create --yes --prefix "$root/python" --relocate-prefix /python --no-pyc --always-copy --override-channels \
        --channel conda-forge "python=$1" "sysroot_linux-$(uname -m | sed s/x86_//)=2.28" >"$said" 2>&1 ||
        fail "micromamba cannot install Python $1: $(tail "$said")"
    mv "$root"/python/*-conda-linux-gnu/sysroot/lib64 "$root"
    ln -s lib64 "$root/lib"
    mkdir "$root/dev" "$root/proc" "$root/tmp" "$root/user"
    cp -a /dev/null /dev/urandom "$root/dev"
    cp "$wheel" "$root/user"
    sed -n '/^```python$/,/^```$/{/^```/!p}' "$here/../../README.md" >"$root/user/dictionary.py"
    chown 1000:1000 "$root/tmp" "$root/user"
}

as_user() {
    env -i HOME=/user PATH=/user/venv/bin:/python/bin "$(command -v unshare)" --root "$root" --wd /user -S 1000 -G 1000 "$@"
}

expect() { # PATTERN COMMAND...: the command succeeds, and prints a line that matches
    pattern=$1
    shift
    as_user "$@" >"$said" 2>&1 && grep -q -- "$pattern" "$said" || fail "$* did not succeed with \"$pattern\": $(cat "$said")"
}

await() { # PATTERN FILE
    timeout 60 sh -c 'until grep -qs -- "$0" "$1"; do sleep 0.1; done' "$1" "$2" || fail "there is no \"$1\" in: $(cat "$2")"
}

try_program() {
    began=$(date +%s%3N)
    expect 'Successfully installed' pip install --no-index "./${wheel##*/}"
    expect 'try  *fairlead cli set hello world' fairlead up
    grep -q 'web  *http://127.0.0.1:7602' "$said" || fail "the program has no web page: $(cat "$said")"
    expect OK fairlead cli set hello world
    echo "a cluster answers $(($(date +%s%3N) - began)) ms after the start of pip install"
    expect 'Nothing is wrong' fairlead doctor
    expect saved.backup fairlead backup save saved.backup
    expect saved.backup fairlead backup verify saved.backup
    expect . fairlead down
    as_user fairlead learn --no-open >"$root/learn" 2>&1 &
    await http://127.0.0.1:7609 "$root/learn"
    expect x00asm python -c 'import urllib.request as r; print(r.urlopen("http://127.0.0.1:7609/web/core.wasm").read(4))'
}

try_package() {
    members=n1=127.0.0.1:7701,n2=127.0.0.1:7702,n3=127.0.0.1:7703
    for n in 1 2 3; do
        : >"$root/typed$n"
        tail -f "$root/typed$n" | as_user python dictionary.py n$n $members 127.0.0.1:780$n >"$root/printed$n" 2>&1 &
    done
    echo color blue >>"$root/typed1"
    await '^blue$' "$root/printed1"
    echo color >>"$root/typed2"
    await '^blue$' "$root/printed2"
    expect leader fairlead status --node 127.0.0.1:7801

    # Python has an OpenSSL too. The package must use its own, even if Python's is among the global symbols.
    expect ca.crt fairlead tls init n1 --client ops
    expect leader python -c '
import ctypes, os
ctypes.CDLL("/python/lib/libcrypto.so", os.RTLD_GLOBAL)
import fairlead, ssl, subprocess
class Echo:
    @fairlead.write
    def echo(self, value):
        return value
tls = fairlead.TLS("fairlead-tls/n1.crt", "fairlead-tls/n1.key", "fairlead-tls/ca.crt")
with fairlead.Replica(Echo, "echo", "n1", "n1=127.0.0.1:7704", tls=tls, admin="127.0.0.1:7804") as replica:
    assert replica.echo(1) == 1
    subprocess.run("fairlead status --node 127.0.0.1:7804 --tls-ca fairlead-tls/ca.crt --tls-cert fairlead-tls/ops.crt "
                   "--tls-key fairlead-tls/ops.key".split(), check=True)'
}

check_files() {
    cd "$root"/user/venv/lib/python3.??/site-packages
    for file in LICENSE NOTICE program/README program/LGPL-2.1 program/LGPL-3 program/libmicrohttpd; do
        [ -s "$(echo fairlead-*.dist-info)/licenses/$file" ] || fail "the license file $file is not in the wheel"
    done
    grep -q 'its io_uring is used' fairlead/_native.abi3.so || fail "the package lacks the engine on io_uring"
    grep -q 'OPENSSLDIR: "/usr/lib/fairlead/' fairlead/_native.abi3.so || fail "OpenSSL reads its settings from the builder's path"
    symbols=$(nm --dynamic fairlead/_native.abi3.so)
    if echo "$symbols" | grep -E ' (SSL|OPENSSL|OSSL|CRYPTO|EVP|X509|BIO|ERR|PEM)_'; then
        fail "another OpenSSL in the process could replace these symbols"
    fi
    grep -q '^License-Expression: Apache-2.0 AND ' fairlead-*.dist-info/METADATA || fail "the metadata names no license"
    if grep -F '](' fairlead-*.dist-info/METADATA; then
        fail "the description has links, which lead nowhere outside the source tree"
    fi
}

[ -s "$wheel" ] || fail "$1 has no wheel; make wheel builds it"
if [ "${2:-}" = inside ]; then
    ip link set lo up
    mount -t proc proc "$root/proc"
    as_user python -m venv venv
    try_program
    try_package
    check_files
    exit
fi
for version in 3.11 3.15; do
    make_system $version
    unshare --mount --net --pid --fork --kill-child sh "$0" "$1" inside
    rm -rf "$root"
    echo "the program and the package work with Python $version"
done

#!/bin/sh
# Runs the program of `make static` on a full system, where there are shared libraries to load: static_full.sh DIRECTORY
#
# DIRECTORY has the archive. The test installs it as the manual says, and runs every subcommand under strace, as root and as a user.
# The system's settings ask for libraries wherever they can, and the program must not try to open one. The test also tries the
# trust stores of other distributions, and an upgrade while nodes run. It needs root, and nothing is left of it (apart.sh).
set -eu
here=$(cd "$(dirname "$0")" && pwd)
if [ -z "${APART:-}" ]; then
    exec sh "$here/apart.sh" 600 unshare --net sh "$0" "$@"
fi
archive=$(echo "$1"/fairlead-*-linux-*.tar.gz)
USER_ID=4321
# The user may have no access to the source tree, so the test works in its own /usr/local.
work=/usr/local/test
said=$work/said

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

# ------------------------------------------------------------------------------------------------ the system

make_system() {
    mkdir "$APART/archive"
    tar -xzf "$archive" -C "$APART/archive" --strip-components=1
    sed -n '/^## Other distributions/,/^## The wheel/p' "$here/../../docs/server/installing.md" |
        sed -n '/^```sh$/,/^```$/p' | grep -v '^```\|^tar ' >"$APART/install"
    cp -a /etc "$APART/etc"
    mount --bind "$APART/etc" /etc
    mount -t tmpfs -o mode=755 local /usr/local
    mkdir -p /usr/local/man /usr/local/share $work
    ln -s ../man /usr/local/share/man # As on Arch Linux.
    mkdir -m 1777 $work/traces
    cp "$here/../scenarios/B02-late-append-cuts-nothing.txt" $work/scenario
    ip link set lo up

    echo "service:x:$USER_ID:$USER_ID::/nonexistent:/bin/false" >>/etc/passwd
    echo "service:x:$USER_ID:" >>/etc/group
    echo "127.0.0.1 localhost" >/etc/hosts
    # Only "files" is within glibc. "compat" is a library that every Debian has.
    for database in passwd group initgroups hosts services protocols networks; do
        echo "$database: compat systemd files"
    done >/etc/nsswitch.conf
    # The provider "legacy" is a library too.
    printf '%s\n' 'openssl_conf = init' '[init]' 'providers = providers' '[providers]' 'default = active' 'legacy = active' \
        '[active]' 'activate = 1' >$work/openssl.cnf
}

install_archive() {
    (cd "$APART/archive" && sh -e "$APART/install") >"$said" 2>&1 || fail "the manual's commands do not install: $(cat "$said")"
    [ -s /usr/local/man/man1/fairlead.1 ] || fail "the manual page was not installed"
}

# ------------------------------------------------------------------------------------------ traced commands

# Replaces the shell with the command, as the user $caller. The tracer detaches itself, and goes on to follow the nodes of `up`.
exec_traced() { # COMMAND...
    trace=$(mktemp -u $work/traces/XXXXXXXX)
    echo "$caller $*" >"$trace.command"
    exec setpriv --reuid "$caller" --regid "$caller" --clear-groups \
        env -i PATH=/usr/local/bin:/usr/bin:/bin LANG=C.UTF-8 OPENSSL_CONF=$work/openssl.cnf ${variable:+"$variable"} \
        strace -D -f --seccomp-bpf -e trace=execve,/^open -o "$trace" "$@"
}

run() { # STATUS ARGUMENT...
    wanted=$1 status=0
    shift
    (exec_traced fairlead "$@") >"$said" 2>&1 || status=$?
    [ $status = "$wanted" ] || fail "fairlead $*, as the user $caller, exits with $status and not $wanted: $(cat "$said")"
}

start() { # LOG ARGUMENT...: in the background, with its process id in $started
    log=$1
    shift
    (exec_traced fairlead "$@") >"$log" 2>&1 &
    started=$!
}

stop() { # PROCESS
    status=0
    kill "$1"
    wait "$1" 2>/dev/null || status=$?
    [ $status = 0 ] || [ $status = 143 ] || fail "a command exits with $status after SIGTERM: $(cat "$log")"
}

await() { # PATTERN FILE
    timeout 60 sh -c 'until grep -qs -- "$0" "$1"; do sleep 0.1; done' "$1" "$2" || fail "there is no \"$1\" in: $(cat "$2")"
}

# A failed attempt counts too, because another system has that library.
opens_library() { # TRACE
    grep -E 'open.*(\.so(\.[0-9]+)*|ld\.so\.cache|gconv-modules[^"]*)"' "$1"
}

check_traces() {
    for command in $work/traces/*.command; do
        grep -q execve "${command%.command}" || fail "strace has recorded nothing of: $(cat "$command")"
        if opens_library "${command%.command}"; then
            fail "this command looks for the libraries above: $(cat "$command")"
        fi
    done
}

check_that_a_library_is_noticed() {
    caller=0
    (exec_traced true)
    opens_library "$(find $work/traces -type f ! -name '*.command')" >/dev/null || fail "strace does not show that true loads libc"
    rm $work/traces/*
}

check_that_all_subcommands_ran() {
    # A line of the help begins with the subcommand, in one or two small words.
    subcommands=$(/usr/local/bin/fairlead --help | sed -nE 's/^  ([a-z-]+( [a-z]+)?)( .*|$)/\1/p; s/^  ([a-z]+) [a-z]+\|.*/\1/p')
    [ "$(echo "$subcommands" | wc -l)" -ge 40 ] || fail "the help has too few subcommands: $subcommands"
    echo "$subcommands" | while read -r subcommand; do
        for caller in 0 $USER_ID; do
            grep -qE "^$caller fairlead $subcommand( |$)" $work/traces/*.command ||
                fail "this test does not run fairlead $subcommand as the user $caller; add it"
        done
    done
}

# ------------------------------------------------------------------------------------------ the subcommands

try_without_nodes() {
    run 0 version
    run 0 help serve
    run 0 explain FL3001
    run 0 completion bash
    printf '\357\273\277name = db1\r\n' >windows.conf
    run 0 serve --config windows.conf --check
    grep -q db1 "$said" || fail "a file with a byte-order mark and CRLF is misread: $(cat "$said")"
    run 0 sim run $work/scenario
    run 0 sim fuzz --seeds 1..2 --what cores
    run 0 sim replay 1 --what cores
    run 1 sim shrink 1 --what cores # That seed does not fail.
    run 0 sim explore --depth 3
    start learn.log learn --no-open
    await http://127.0.0.1:7609 learn.log
    stop $started
}

join() { # NAME PORT
    start "$1.log" serve --name "$1" --dir "$1" --listen "localhost:$2" --peer "localhost:$(($2 + 1))" --web off --busy-poll off \
        --join localhost:7600
    await 'is ready' "$1.log"
}

try_members() {
    join n4 7630
    n4=$started
    join n5 7640
    run 0 member add n4 localhost:7631 --force --timeout 60
    run 0 member replace n4 n5 localhost:7641 --force --timeout 60
    run 0 member remove n5 --force --timeout 60
    run 0 member keep n1 n2 n3
    run 0 member list
    kill $n4 $started 2>/dev/null || true # A removed node may have ended by itself.
    wait $n4 $started || true
}

try_cluster() {
    run 0 up -- --busy-poll off
    install_archive # An upgrade replaces the program while nodes run.
    run 0 cli --node localhost:7600 FEED CREATE changes PREFIX color
    run 0 cli EVAL "return redis.call('SET', 'color', 'blue')" 0
    run 0 config
    start watch.log watch changes --list
    await color watch.log
    stop $started
    run 0 bench --clients 1 --count 10
    run 0 export keys.rdb
    run 0 import keys.rdb --replace
    run 0 status
    run 0 top --count 1
    run 0 log
    run 0 events
    run 0 doctor
    run 0 upgrade check
    run 0 upgrade finish
    run 0 snapshot
    run 0 backup save saved.backup
    run 0 backup show saved.backup
    run 0 backup verify saved.backup
    run 1 skip 1 --yes # No node has stopped at that entry.
    run 0 leader move
    run 0 drain n3
    run 0 stop n3
    run 0 start n3
    try_members
    run 0 down
}

# Root takes on the identity of the directory's owner for these commands, and so looks up a user and its groups.
try_emergencies() {
    install -d -o $USER_ID -g $USER_ID service service/tls
    cd service
    run 0 tls init n1=localhost --dir tls
    run 0 backup restore ../saved.backup --dir n1 --name n1 --bootstrap n1=localhost:7601
    echo secret >password
    operator=$caller caller=$USER_ID
    start ../n1.log serve --dir n1 --web off --busy-poll off
    caller=$operator
    await 'is ready' ../n1.log
    run 0 reset-password --dir n1 --password-file password
    stop $started
    run 0 recover --dir n1 --yes
    [ -z "$(find n1 tls ! -user $USER_ID)" ] || fail "the service does not own: $(find n1 tls ! -user $USER_ID)"
    cd ..
}

# ----------------------------------------------------------------------------------------- the trust stores

ask_with_system_store() { # STATUS
    run "$1" cli --node localhost:7600 --tls-ca system PING
}

try_trust_stores() {
    run 0 tls init n1=localhost --dir tls
    run 0 tls init n1=localhost --dir other
    start n1.log serve --name n1 --dir n1 --peer localhost:7601 --members n1=localhost:7601 --web off --busy-poll off \
        --tls-cert tls/n1.crt --tls-key tls/n1.key --tls-ca tls/ca.crt --tls-clients required
    await 'is ready' n1.log
    mount -t tmpfs none /usr/lib/ssl # Only Debian's family has these files.
    mount -t tmpfs none /etc/ssl
    rm -rf /etc/pki
    ask_with_system_store 4
    grep -q 'trust store' "$said" && ! grep -q -- 'certificate: --tls-ca system' "$said" || fail "wrong advice: $(cat "$said")"
    for bundle in /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem \
        /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem; do
        install -D other/ca.crt $bundle
        ask_with_system_store 4
        install -D tls/ca.crt $bundle
        ask_with_system_store 0
        rm $bundle
    done

    # A store that the user has chosen, or that OpenSSL knows, is the only one.
    cp tls/ca.crt /etc/ssl/cert.pem
    for variable in SSL_CERT_FILE=other/ca.crt SSL_CERT_DIR=other; do
        ask_with_system_store 4
    done
    variable=
    cp other/ca.crt /usr/lib/ssl/cert.pem
    ask_with_system_store 4
    stop $started
}

enter_new_directory() { # NAME
    install -d -o "$caller" -g "$caller" "$work/$1"
    cd "$work/$1"
}

[ -s "$archive" ] || fail "$1 has no archive; make static builds it"
variable=
make_system
install_archive
check_that_a_library_is_noticed
for caller in 0 $USER_ID; do
    enter_new_directory "user-$caller"
    try_without_nodes
    try_cluster
    try_emergencies
    check_traces
done
enter_new_directory trust
try_trust_stores
check_traces
check_that_all_subcommands_ran
echo "on a full system, no subcommand looks for a shared library, and the trust stores of other distributions are found"

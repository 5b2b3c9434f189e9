#!/bin/sh
# Installs Fairlead from a build tree into a temporary prefix, moves that elsewhere, and uses it there as a stranger would:
# a project in C and C++ by CMake's find_package and by pkg-config, the program, the manual, the completions.
#
#   tests/package/run.sh BUILD
set -eu
command -v c++ >/dev/null || { echo "skipped: g++ is not installed" && exit 77; }
build=$1
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

expect() { # WANTED COMMAND...
    wanted=$1
    shift
    got=$("$@") || fail "$* ended with $?"
    [ "$got" = "$wanted" ] || fail "$* printed \"$got\", not \"$wanted\""
}

cmake --install "$build" --prefix "$scratch/first" >"$scratch/log" || fail "$(cat "$scratch/log")"
mv "$scratch/first" "$scratch/moved"
prefix=$scratch/moved
for file in bin/fairlead include/fairlead/raft.h include/fairlead/io.h include/fairlead/node.h include/fairlead/inspect.h include/fairlead/backup.h include/fairlead/on_disk.h include/fairlead/groups.h include/fairlead/discovery.h include/fairlead/member.h include/fairlead/replica.h include/fairlead/placement.h include/fairlead/tls.h include/fairlead/event.h include/fairlead/sim.h \
    share/man/man1/fairlead.1 share/man/man3/libfairlead.3 share/man/man5/fairlead.conf.5 \
    share/man/man7/fairlead-errors.7 share/doc/fairlead/NOTICE share/doc/fairlead/CHANGELOG.md share/doc/fairlead/reference/events.md share/doc/fairlead/reference/scenarios.md \
    share/doc/fairlead/examples/counter.c share/doc/fairlead/examples/counter_sim.c share/doc/fairlead/examples/lease_sim.c share/doc/fairlead/examples/words.c \
    share/doc/fairlead/examples/threads.c share/doc/fairlead/examples/own_loop.c \
    share/doc/fairlead/examples/queue.c share/doc/fairlead/examples/bank_sim.c share/doc/fairlead/examples/replica_kv.c \
    share/bash-completion/completions/fairlead share/zsh/site-functions/_fairlead \
    share/fish/vendor_completions.d/fairlead.fish share/fairlead/grafana/fairlead.json \
    share/fairlead/prometheus/alerts.yml "share/fairlead/systemd/fairlead@.service" \
    share/fairlead/systemd/fairlead-archive.service; do
    [ -s "$prefix/$file" ] || fail "$file is not installed"
done
case $("$prefix/bin/fairlead" version) in "fairlead "*) ;; *) fail "the program does not run" ;; esac
grep -q 'struct fl_application counter' "$prefix/share/man/man3/libfairlead.3" || fail "libfairlead(3) has no example"
if grep -rqF "$scratch/first" "$prefix/lib" "$prefix/share"; then
    fail "the first prefix is written down in: $(grep -rlF "$scratch/first" "$prefix/lib" "$prefix/share")"
fi

python3 "$here/deb_lists.py" "$prefix" >"$scratch/log" || fail "$(cat "$scratch/log")"

# Links between documents lead somewhere. Those with a scheme lead elsewhere, and " [](" begins a lambda of C++.
for document in $(find "$prefix/share/doc" -name '*.md'); do
    for link in $(grep -oP '(?<! \[)\]\([^)# ]+' "$document" | cut -c3- | grep -v :); do
        [ -e "$(dirname "$document")/$link" ] || fail "$document leads to $link, which is not installed"
    done
done

grep -q '](.*CHANGELOG.md)' "$prefix/share/doc/fairlead/server/upgrades.md" || fail "the steps of an upgrade do not lead to the changelog"

wanted="the outcome is unknown, 1000 ms"
cmake -S "$here" -B "$scratch/project" -DCMAKE_PREFIX_PATH="$prefix" >"$scratch/log" 2>&1 &&
    cmake --build "$scratch/project" >>"$scratch/log" 2>&1 || fail "find_package: $(cat "$scratch/log")"
for program in c_fairlead c_fairlead-static c_sim cxx_fairlead; do
    expect "$wanted" "$scratch/project/$program"
done

# Without what only static libraries need: the shared one does, and who asks for the simulator hears that it is not there.
for found in "shared is there" "static is missing" "sim is missing" "nonsense is missing"; do
    PKG_CONFIG_LIBDIR=/nowhere cmake -S "$here/bare" -B "$scratch/bare" -DCMAKE_PREFIX_PATH="$prefix" -DCOMPONENT="${found%% *}" \
        >"$scratch/log" 2>&1 || fail "find_package without pkg-config's files: $(cat "$scratch/log")"
    grep -qF -- "-- $found" "$scratch/log" || fail "not \"$found\": $(cat "$scratch/log")"
done
cmake --build "$scratch/bare" >"$scratch/log" 2>&1 || fail "the shared library alone: $(cat "$scratch/log")"
expect "$wanted" "$scratch/bare/bare"

# Debian has the simulator in a package of its own; without it, the library is found all the same.
find "$prefix" -name 'fairlead-sim-targets*.cmake' -delete
cmake -S "$here/bare" -B "$scratch/apart" -DCMAKE_PREFIX_PATH="$prefix" -DCOMPONENT=sim >"$scratch/log" 2>&1 &&
    grep -qF -- "-- sim is missing" "$scratch/log" || fail "find_package without the simulator: $(cat "$scratch/log")"

export PKG_CONFIG_PATH="$(dirname "$(find "$prefix" -name fairlead.pc)")"
cc -o "$scratch/shared" "$here/stranger.c" $(pkg-config --cflags --libs fairlead)
expect "$wanted" env LD_LIBRARY_PATH="$(pkg-config --variable=libdir fairlead)" "$scratch/shared"
for example in counter words threads own_loop; do
    cc -o "$scratch/$example" "$prefix/share/doc/fairlead/examples/$example.c" $(pkg-config --cflags --libs fairlead)
done
cc -o "$scratch/counter_node" "$prefix/share/doc/fairlead/examples/counter_node.c" $(pkg-config --cflags --libs fairlead-tls)
LD_LIBRARY_PATH="$(pkg-config --variable=libdir fairlead)" sh "$here/counter.sh" "$prefix/bin/fairlead" \
    "$scratch/counter_node" "$scratch/project/counter_tls" "$scratch/project/counter_tls-static" || fail "see above"
cc -o "$scratch/replica_counter" "$prefix/share/doc/fairlead/examples/replica_counter.c" $(pkg-config --cflags --libs fairlead-tls)
(
    cd "$scratch"
    export LD_LIBRARY_PATH="$(pkg-config --variable=libdir fairlead)"
    "$prefix/bin/fairlead" tls init n1 >log
    # The reads wait for the bootstrap.
    echo '? ? ? +' | ./replica_counter replica-data n1 n1=127.0.0.1:22320 fairlead-tls/n1.crt fairlead-tls/n1.key fairlead-tls/ca.crt >log
    expect 1 tail -n 1 log
)
if objdump -p "$(pkg-config --variable=libdir fairlead)/libfairlead.so" | grep -E 'NEEDED.*lib(ssl|crypto)'; then
    fail "libfairlead needs OpenSSL"
fi
if pkg-config --exists sqlite3; then
    cc -o "$scratch/queue" "$prefix/share/doc/fairlead/examples/queue.c" $(pkg-config --cflags --libs fairlead sqlite3)
else
    echo "skipped: the example queue, because libsqlite3-dev is not installed"
fi
export PASSED_PROGRAMS="$scratch/passed"
sh "$here/api.sh" || fail "see above"
OLD_HEADERS=1 sh "$here/api.sh" || fail "see above"
rm "$(pkg-config --variable=libdir fairlead)"/libfairlead.so*
cc -o "$scratch/static" "$here/stranger.c" $(pkg-config --static --cflags --libs fairlead)
expect "$wanted" "$scratch/static"
if [ -e "$(pkg-config --variable=libdir libuv)/libuv_a.a" ]; then
    cp "$here/stranger.c" "$scratch/program.c"
    link=$(grep '^cc -static ' "$here/../../docs/server/installing.md")
    (cd "$scratch" && sh -c "$link") >"$scratch/log" 2>&1 || fail "the manual's command with -static fails: $(cat "$scratch/log")"
    expect "$wanted" "$scratch/program"
fi
c++ -Wall -Wextra -Werror -o "$scratch/simulator" "$here/stranger.cpp" \
    $(pkg-config --static --cflags --libs fairlead-sim fairlead)
expect "$wanted" "$scratch/simulator"

# What was installed goes, and nothing else does.
mkdir -p "$scratch/stage/opt/lib" "$scratch/stage/opt/include/fairlead"
echo mine | tee "$scratch/stage/opt/lib/mine" >"$scratch/stage/opt/include/fairlead/mine.h"
export DESTDIR="$scratch/stage"
cmake --install "$build" --prefix /opt >"$scratch/log" || fail "$(cat "$scratch/log")"
sh "$here/../../tools/uninstall" "$build" /opt >"$scratch/log" || fail "$(cat "$scratch/log")"
[ "$(cd "$scratch/stage" && find . -type f | sort | tr '\n' ' ')" = "./opt/include/fairlead/mine.h ./opt/lib/mine " ] ||
    fail "left after uninstalling: $(find "$scratch/stage" -type f)"
[ -z "$(find "$scratch/stage" -type d -name 'fairlead*' -empty)" ] || fail "directories are left after uninstalling"
echo "the package serves others"

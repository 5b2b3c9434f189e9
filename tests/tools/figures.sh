#!/bin/sh
# `./run figures` needs only a C compiler, installs nothing, and draws the README's table and the panels of Figure 8.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

fail() {
    echo "FAILED: $*"
    cat "$scratch/said"
    exit 1
}

says_once() {
    [ "$(grep -cF -- "$1" "$scratch/said")" = 1 ] || fail "it does not say \"$1\" exactly once"
}

figures() { # NAME=VALUE...
    env -i PATH="$scratch/bin" "$@" "$scratch/a clone/run" figures >"$scratch/said" 2>&1
}

on_terminal() { # NAME=VALUE...
    (cd "$scratch/a clone" && env -i PATH="$scratch/bin" TERM=xterm "$@" "$(command -v script)" -qec './run figures' /dev/null) \
        </dev/null >"$scratch/said" || fail "it failed on a terminal"
    sed -i 's/\r$//' "$scratch/said"
}

# The copy has no build description and no installer, and the search path has no make and no CMake.
mkdir "$scratch/a clone" "$scratch/bin"
(cd "$root" && cp -r --parents run tools/figure* tools/narrate.c include src/core src/scenario src/io/panic.c examples/figure7.c \
    "$scratch/a clone")
for program in as ld dirname mkdir mktemp rm; do ln -s "$(command -v $program)" "$scratch/bin"; done

# Only the first run compiles. The later ones get its two programs.
cat >"$scratch/bin/cc" <<END
#!/bin/sh
[ "\$1" = -E ] || [ ! -f "$scratch/narrate.exe" ] || exec $(command -v cp) "$scratch"/*.exe .
$(command -v cc) "\$@" || exit
[ ! -f narrate.exe ] || $(command -v cp) ./*.exe "$scratch"
END
chmod +x "$scratch/bin/cc"

figures TERM=xterm || fail "it failed"
cp "$scratch/said" "$scratch/plain"
[ "$(wc -L <"$scratch/said")" -le 80 ] && [ "$(wc -l <"$scratch/said")" -le 80 ] || fail "it has more than 80 columns or lines"
! LC_ALL=C grep -q '[^ -~]' "$scratch/said" || fail "it writes more than plain ASCII to a file"
table='/^L  1114455666/,/^f  /p'
[ "$(sed -n "$table" "$scratch/said")" = "$(sed -n "$table" "$root/README.md")" ] || fail "the README has another table"
[ "$(sed -n 's/^[a-f]  1.*  //p' "$scratch/said" | cut -d ' ' -f 1 | xargs)" = "missing missing extra extra both both" ] ||
    fail "the followers differ from the caption of Figure 7"

# Each panel becomes one line, with each server's log, commit index and role. The logs are the paper's, except that S5
# opens term 5 with an entry.
cut -c -37 "$scratch/said" | awk '/^\(.\) index/ { printf "%s%s", end, $1; end = "\n" }
    /^    [SL]/ { $1 = $1; printf " | %s", $0 } END { print "" }' >"$scratch/panels"
diff - "$scratch/panels" <<'END' || fail "the panels differ from Figure 8"
(a) | S1 [1] 2 1 leader | S2 [1] 2 1 | S3 [1] 1 | S4 [1] 1 | S5 [1] 1
(b) | S1 1 2 down | S2 [1] 2 1 | S3 [1] 1 | S4 [1] 1 | S5 [1] 3 1 leader
(c) | S1 [1] 2 4 1 leader | S2 [1] 2 1 | S3 [1] 2 1 | S4 [1] 1 | S5 1 3 down
(d) | S1 [1][3][5] 3 | S2 [1][3][5] 3 | S3 [1][3][5] 3 | S4 [1][3][5] 3 | S5 [1][3][5] 3 leader
(e) | S1 [1][2][4] 3 leader | S2 [1] 2 4 1 | S3 [1] 2 4 1 | S4 [1] 1 | S5 1 3 down
(c) | S1 [1][2] 4 2 leader | S2 [1] 2 1 | S3 [1] 2 1 | S4 [1] 1 | S5 1 3 down
(d) | S1 [1][3][5] 3 | S2 [1][3][5] 3 | S3 [1][3][5] 3 | S4 [1][3][5] 3 | S5 [1][3][5] 3 leader | LOST [2]
END
[ "$(sed -n '/^(.) index/,/^$/p' "$scratch/said" | cut -c 38- | xargs)" = \
    "$(sed -n 's/^ *say *(.) //p' "$root/tools/figure-8.txt" "$root/tools/figure-8-unsafe.txt" | xargs)" ] || fail "a caption is not whole"
says_once "broken"
tail -n 1 "$scratch/said" | grep -q '^Leader Completeness broken: S5 ' || fail "it does not end with the broken invariant"

on_terminal
for row in '^f ' '^    S3 '; do grep -q "$row.*$(printf '\033')" "$scratch/said" || fail "the row $row has no color on a terminal"; done
sed 's/\x1b\[[0-9;]*m//g' "$scratch/said" | cmp -s - "$scratch/plain" || fail "a terminal gets other characters than a file"
for setting in NO_COLOR=1 TERM=dumb; do
    on_terminal $setting
    cmp -s "$scratch/said" "$scratch/plain" || fail "it has colors with $setting"
done

# The reader leaves, as `head` does, while the player is still being compiled. `cat` waits for that compiler.
cat >"$scratch/bin/slow-cc" <<END
#!/bin/sh
case \$PWD in */player) $(command -v sleep) 1 ;; esac
exec cc "\$@"
END
chmod +x "$scratch/bin/slow-cc"
mkdir "$scratch/tmp"
(env -i --default-signal=PIPE PATH="$scratch/bin" CC=slow-cc TMPDIR="$scratch/tmp" "$scratch/a clone/run" figures | head -n 0) 2>&1 |
    cat >"$scratch/said"
[ ! -s "$scratch/said" ] && rmdir "$scratch/tmp" || fail "a closed pipe causes errors, or leaves files"

! figures CC=no-such-compiler || fail "it passed without a compiler"
says_once '`no-such-compiler` does not work'

# MinGW may have only gcc, and its headers have no SIGALRM.
mv "$scratch/bin/cc" "$scratch/bin/gcc"
figures || fail "it needs the name cc"
printf '#include_next <signal.h>\n#undef SIGALRM\n' >"$scratch/signal.h"
cc -fsyntax-only -isystem "$scratch" -I"$root/include" "$root/src/io/panic.c" || fail "it needs SIGALRM"

echo "expect leader S4 term 9" >>"$scratch/a clone/tools/figure-8-unsafe.txt"
! figures || fail "it passed although the core did not do what the scenario expects"
says_once "the scenario failed at line"
echo "8 passed, 0 failed"

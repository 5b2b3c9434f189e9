#!/bin/sh
# Does tools/test count well? It runs in a tree of its own, where builds do nothing and tests are as good or bad as they are
# told; ctest is the real one.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

fail() {
    echo "FAILED: $*" >&2
    cat "$scratch/said" >&2
    exit 1
}

# ends_with LAST_LINE STATUS COMMAND...
ends_with() {
    wanted=$1
    wanted_status=$2
    shift 2
    status=0
    "$@" >"$scratch/said" 2>&1 || status=$?
    [ "$(tail -n 1 "$scratch/said")" = "$wanted" ] || fail "$*: the last line is not \"$wanted\""
    [ "$status" = "$wanted_status" ] || fail "$*: it ended with $status, not with $wanted_status"
}

says() {
    grep -qF "$1" "$scratch/said" || fail "it does not say \"$1\""
}

# shows_at_end NAME LINE: the test is named among those that failed, just before the last line, and the line is among what it said.
shows_at_end() {
    sed '1,/^== what failed$/d' "$scratch/said" | sed -n "\|^-- .*$1|,/^-- /p" | grep -qF -- "$2" ||
        fail "it does not show at its end that $1 said \"$2\""
}

# program PATH: what it does comes from standard input.
program() {
    mkdir -p "$(dirname "$1")"
    { echo '#!/bin/sh' && cat; } >"$1"
    chmod +x "$1"
}

# unit TREE NAME COMMAND: a test of ctest.
unit() {
    mkdir -p "$1"
    printf 'add_test(%s "sh" "-c" [[%s]])\nset_tests_properties(%s PROPERTIES SKIP_RETURN_CODE 77)\n' "$2" "$3" "$2" \
        >>"$1/CTestTestfile.cmake"
}

mkdir "$scratch/tree"
cd "$scratch/tree"
mkdir tools
cp "$root/tools/test" "$root/tools/failed" "$root/tools/tree" tools
cp "$root/test" test
program "$scratch/bin/cmake" <<'END'
echo "$(nice) $*" >>built
[ "$2" != "$BROKEN" ]
END
program "$scratch/bin/node" <<'END'
echo "1 passed, 0 failed"
END
for script in tests/web/run.sh tests/lives/run.sh tests/lives/same.sh; do
    program "$script" <<'END'
echo "1 passed, 0 failed"
END
done
program tests/process/run.sh <<'END'
echo "the program is $1, brief: ${FL_TEST_BRIEF:-0}"
echo "9999 a slow one" >>"$FL_TEST_TIMES"
echo "2 passed, 0 failed, 1 skipped"
END
for tree in build build-asan build-tsan; do
    unit $tree web_test 'echo "[  PASSED  ] 5 test(s)."'
done
unit build-asan sim_some_test 'echo "[  PASSED  ] 1 test(s)."; test "$ASAN_OPTIONS" = detect_leaks=1:detect_stack_use_after_return=0'
export PATH="$scratch/bin:$PATH" BROKEN=none JOBS=1
unset FL_TEST_LONG

# Each stage has real processes of its own build; under a sanitizer, those in which nodes work hard and fail.
ends_with "11 passed, 0 failed, 1 skipped" 0 tools/test plain
says "the program is $PWD/build/fairlead, brief: 0"
sed '1,/^== the slowest tests/d' "$scratch/said" | grep -A 9 '^ *9999 s  *a slow one$' | grep -q ' s  *web_test in build$' ||
    fail "it does not list the slowest tests in their order"
ends_with "9 passed, 0 failed, 1 skipped" 0 tools/test asan
says "the program is $PWD/build-asan/fairlead, brief: 1"
ends_with "8 passed, 0 failed, 1 skipped" 0 tools/test tsan
says "the program is $PWD/build-tsan/fairlead, brief: 1"

# Who is skipped says why. Who fails, crashes or is not there has failed, and not only the first.
unit build-asan lacking 'echo "there is no such thing here"; exit 77'
ends_with "9 passed, 0 failed, 2 skipped" 0 tools/test asan
says "skipped: lacking: there is no such thing here"
unit build-asan partly 'echo "[  PASSED  ] 3 test(s)."; echo "[  FAILED  ] 2 test(s), listed below:"; exit 2'
unit build-asan crashing 'kill -SEGV $$'
echo 'add_test(missing "/nowhere/missing")' >>build-asan/CTestTestfile.cmake
ends_with "12 passed, 4 failed, 2 skipped" 1 tools/test asan
shows_at_end partly "2 test(s), listed below:"
shows_at_end crashing ""
shows_at_end missing "nowhere"

# Of a test that says much, its first failure and its end are shown; of one that passed, nothing.
unit build-asan talking 'echo "<&> ERROR here"; seq 1 100; exit 1'
ends_with "12 passed, 5 failed, 2 skipped" 1 tools/test asan
shows_at_end talking "<&> ERROR here"
shows_at_end talking 99
! sed '1,/^== what failed$/d' "$scratch/said" | grep -qE '^50$|web_test' || fail "it shows too much at its end"

# A build that fails, a script that contradicts its count, one that ends without it, and one that is interrupted.
BROKEN=tsan ends_with "0 passed, 1 failed" 1 tools/test tsan
shows_at_end "the build of build-tsan" ""
program tests/process/run.sh <<'END'
echo "2 passed, 0 failed"
exit 3
END
ends_with "8 passed, 1 failed" 1 tools/test tsan
shows_at_end tests/process/run.sh "2 passed, 0 failed"
program tests/process/run.sh <<'END'
echo "it is red" >said
tools/failed "a single one" said
echo "1 passed, 1 failed"
exit 1
END
ends_with "7 passed, 1 failed" 1 tools/test tsan
shows_at_end "a single one" "it is red"
program tests/process/run.sh <<'END'
exit 0
END
ends_with "6 passed, 1 failed" 1 tools/test tsan
# Interrupted, as by Ctrl-C: all of a group of its own. What runs beside ends, too.
program tests/process/run.sh <<'END'
echo $$ >begun
exec sleep 60
END
printf 'add_test(interrupted "sh" "-c" "until [ -s ../begun ]; do sleep 0.1; done; kill 0")\n' >>build/CTestTestfile.cmake
ends_with "0 passed, 1 failed" 1 setsid -w tools/test plain
for k in 1 2 3 4 5 6 7 8 9 10; do ! kill -0 "$(cat begun)" 2>/dev/null || sleep 1; done
! kill -0 "$(cat begun)" 2>/dev/null || fail "what ran beside the unit tests runs on"
sed -i '$d' build/CTestTestfile.cmake
program tests/process/run.sh <<'END'
exit 0
END

# ./test, where something that it needs cannot be installed.
program tools/install-packages <<'END'
echo "no such package" >&2
exit 1
END
ends_with "0 passed, 1 failed" 1 ./test
program tools/install-packages <<'END'
END
program build-fuzz/fuzz/some_fuzz <<'END'
echo "Done"
END

# Meanwhile the next stages' trees are built, with a processor that nobody else wants.
program tests/web/run.sh <<'END'
until grep -q "^19 --build build-tsan " built; do sleep 0.1; done
grep -q "^19 --build build-asan " built && echo "1 passed, 0 failed"
END
rm built
ends_with "26 passed, 8 failed, 1 skipped" 1 ./test

BROKEN=release ends_with "15 passed, 8 failed, 1 skipped" 1 ./test
echo "the tests are counted well"

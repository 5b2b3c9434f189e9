#!/bin/sh
# Does tools/mutants judge correctly? It runs in a tiny project with the same layout, with the real CMake and compiler.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
for tool in python3 git; do
    command -v $tool >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
done

fail() {
    echo "FAILED: $*" >&2
    cat "$scratch/said" >&2
    exit 1
}

# ends_with LAST_LINE STATUS ARGUMENT...
ends_with() {
    wanted=$1
    wanted_status=$2
    shift 2
    status=0
    JOBS=2 tools/mutants --keep "$scratch/kept" "$@" >"$scratch/said" 2>&1 || status=$?
    [ "$(tail -n 1 "$scratch/said")" = "$wanted" ] || fail "the last line is not \"$wanted\""
    [ "$status" = "$wanted_status" ] || fail "it ended with $status, not with $wanted_status"
}

says() {
    grep -qE "$1" "$scratch/said" || fail "it does not say \"$1\""
}

# mutant NAME FILE SED_SCRIPT [LINE...]: the lines stand in front of the patch.
mutant() {
    name=$1 file=$2 script=$3
    shift 3
    {
        printf '%s\n' "A fault." "$@"
        sed "$script" "$file" | diff -u --label "a/$file" --label "b/$file" "$file" - || true
    } >"tests/mutants/$name.patch"
    tools/mutants --trim "$name"
}

python3 "$root/tests/tools/stored_mutants.py"

mkdir -p "$scratch/project"
cd "$scratch/project"
mkdir -p tools include src tests/mutants
cp -R "$root/tools/mutants" "$root/tools/mutation" tools
unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE
git init -q .
cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 3.25)
set(CMAKE_C_COMPILER_WORKS ON)
project(tiny C)
include_directories(include)
add_library(fl_tiny STATIC src/tiny.c)
link_libraries(fl_tiny)
add_executable(fairlead src/main.c)
foreach(test scenario_test one_test broken_test program_test)
    add_executable(${test} tests/${test}.c)
    target_compile_definitions(${test} PRIVATE FL_BUILD_DIR="${PROJECT_BINARY_DIR}")
endforeach()
END
echo '#define ONE 1' >include/tiny.h
cat >src/tiny.c <<'END'
#include "tiny.h"
int one(void) { return ONE; }
int two(void) { return 2; }
int three(void) { return 3; }
int four(void) { return 4; }
END
echo 'int three(void); int main(void) { return three() != 3; }' >src/main.c
echo 'int one(void); int main(void) { return one() != 1; }' >tests/one_test.c
echo 'int two(void); int main(void) { return two() != 2; }' >tests/scenario_test.c
echo 'int main(void) { return 1; }' >tests/broken_test.c
echo 'int system(const char *); int main(void) { return system(FL_BUILD_DIR "/fairlead") != 0; }' >tests/program_test.c

mutant named src/tiny.c 's/return ONE/return 0/' 'Test: one_test'
mutant header include/tiny.h 's/1/0/' 'Test: one_test'
mutant scenario src/tiny.c 's/return 2/return 0/' 'Test: one_test'
mutant seeds src/tiny.c 's/return 3/return 0/'
mutant program src/tiny.c 's/return 3/return 0/' 'Test: program_test'
mutant unnoticed src/tiny.c 's/return 4/return 0/' 'Test: one_test'
mutant syntax src/tiny.c 's/return 4;/return 4/'
mutant uncontrolled src/tiny.c 's/return 4/return 0/' 'Test: broken_test'
mutant stale src/tiny.c 's/return 4/return 0/'
sed -i 's/^-int four/-int five/' tests/mutants/stale.patch

ends_with "5 passed, 4 failed" 1 --limit 600
says '^named +killed .* one_test'
says '^header +killed .* one_test'
says '^scenario +killed .* scenario_test.*the tests that the patch names passed'
says '^seeds +killed .* seeds 1\.\.'
says '^program +killed .* program_test'
says '^unnoticed +SURVIVED'
says '^syntax +DOES NOT BUILD .*error'
says '^stale +DOES NOT APPLY .*no longer has the lines at .int five'
says '^control +FAILED .* broken_test does not pass on the unchanged code'
says '^uncontrolled +CONTROL FAILED'
says 'killed 5, timed out 0, survived 1, does not apply 1, does not build 1, control failed 1$'

# A time-out is no kill, and passes only where the patch expects it.
mutant endless src/tiny.c 's/return ONE/for (;;)/' 'Test: one_test'
mutant expected src/tiny.c 's/return ONE/for (;;)/' 'Test: one_test' 'Hang: the loop has no end.'
ends_with "1 passed, 1 failed" 1 --limit 0.1 endless expected
says '^endless +TIMED OUT'
says '^expected +timed out'
says 'killed 0, timed out 2,'

# With ./build for the unchanged code, the verdicts are the same, and that build stays without a fault.
if command -v ninja >/dev/null; then
    cmake -S . -B build -G Ninja -DCMAKE_EXPORT_COMPILE_COMMANDS=ON >"$scratch/said"
    ends_with "4 passed, 1 failed" 1 --in-place --limit 600 named header seeds program unnoticed
    says '^header +killed .* one_test'
    says '^program +killed .* program_test'
    says '^unnoticed +SURVIVED'
    build/one_test && build/program_test || fail "./build was not used, or has a fault now"
    rm -r build
else
    echo "skipped: --in-place, because ninja is not installed"
fi

# A kept build follows the sources.
echo 'int four(void); int main(void) { return four() != 4; }' >tests/one_test.c
ends_with "1 passed, 0 failed" 0 --limit 600 --only-named unnoticed
echo 'not C' >>src/tiny.c
ends_with "0 passed, 1 failed" 1 named
says '^the unchanged code does not build'
echo "mutants are judged correctly"

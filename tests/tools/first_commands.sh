#!/bin/sh
# ./run and ./test begin their work on a machine that lacks something, or say why not. The installers and the build are stand-ins.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/a clone"
(cd "$root" && cp --parents run test tools/install-packages tools/prerequisites tools/tree "$scratch/a clone")
cd "$scratch/a clone"
printf '%s\n' 'build needed' 'build optional' >tools/packages
passed=0

fail() {
    echo "FAILED: $*"
    cat said calls
    exit 1
}

program() { # NAME CODE
    rm -f "bin/$1"
    printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"
    chmod +x "bin/$1"
}

# A Debian with all programs and no packages. The build needs the file installed/needed, or the same library from elsewhere.
machine() { # UID
    rm -rf bin build installed elsewhere
    mkdir bin installed
    for name in cat cc dirname env mkdir mktemp rm sed tail touch; do ln -s "$(command -v $name)" bin; done
    for name in flock gzip nproc pkg-config python3; do program $name ''; done
    program uname 'echo Linux'
    program id "echo $1"
    program dpkg-query '[ -f "installed/$4" ] && echo installed'
    program apt-get 'case $* in *install*) echo apt-get >>calls && cd installed && touch -- "$@" ;; esac'
    program sudo '[ "$1" != true ] || echo sudo >>calls; "$@"'
    program make 'echo make >>calls; tools/tree release'
    program cmake '[ "$1" != --version ] || { echo "cmake version 3.25.1" && exit; }
        echo cmake >>calls; : >build/CMakeCache.txt; [ -f installed/needed ] || [ -f elsewhere ]'
}

expect() { # COMMAND STATUS CALLS TEXT...
    : >calls
    status=0
    env -i PATH="$PWD/bin" "$1" >said 2>&1 || status=$?
    [ $status = "$2" ] && [ "$(xargs <calls)" = "$3" ] || fail "$1 ended with $status; expected $2, after the calls \"$3\""
    shift 3
    [ $# != 0 ] || [ ! -s said ] || fail "it is not silent"
    for text; do grep -qF -- "$text" said || fail "it does not say \"$text\""; done
    passed=$((passed + 1))
}

# Root gets all packages before CMake runs, which would otherwise download sources.
machine 0
expect ./run 0 "apt-get make cmake" "from Debian: needed optional"
expect ./run 0 "make cmake"

# Another user is asked for a password only if the build lacks something.
machine 1000
expect ./run 0 "cmake sudo apt-get make cmake" "from Debian: needed optional"
machine 1000
touch elsewhere
expect ./run 0 "cmake make cmake"
rm bin/sudo
expect ./run 0 "make cmake" "going on" "neither root nor sudo"

# ./run goes on without packages, and the build decides. ./test does not.
machine 0
touch installed/needed
program apt-get 'exit 100'
expect ./run 0 "make cmake" "going on" "apt-get install optional"
expect ./test 1 "" "make test" "0 passed, 1 failed"
machine 1000
program sudo 'exit 1'
expect ./run 1 "cmake make cmake" "sudo has refused" "apt-get install needed optional"
[ ! -f build/CMakeCache.txt ] || fail "a tree that was never configured keeps its compiler and generator"

# One message names all programs that are missing.
machine 1000
(cd bin && rm apt-get cc cmake flock gzip make nproc pkg-config python3)
expect ./run 1 "" "C compiler" "CMake 3.25" flock gzip "  make" nproc "  pkg-config" conda-forge
expect ./test 1 "" "CMake 3.25" python3 "0 passed, 1 failed"
machine 1000
rm bin/apt-get
program cc 'echo "#define __SIZEOF_POINTER__ 4"'
expect ./run 1 "" 64-bit
machine 1000
rm bin/apt-get
for version in 2.8.12 3.5.1 3.16.3 3.22.1 3.24.4; do
    program cmake "echo cmake version $version"
    expect ./run 1 "" "this is $version"
done
for version in 3.25.0 3.31.6 4.1.0; do
    program cmake "[ \$1 != --version ] || echo cmake version $version"
    expect ./run 0 make
done

for system in Darwin=macOS MINGW64_NT-10.0=Windows MSYS_NT-10.0=Windows CYGWIN_NT-10.0=Windows FreeBSD=FreeBSD; do
    machine 0
    program uname "echo ${system%=*}"
    expect ./run 1 "" "need Linux, and this is ${system#*=}" "./run figures" tools/amalgamate "virtual machine"
    expect ./test 1 "" "need Linux" "0 passed, 1 failed"
done

# Git for Windows converts no line ends.
if command -v git >/dev/null; then
    cp "$root/.gitattributes" .
    printf 'PING\r\nPING\n' >data
    git init --quiet
    git -c core.autocrlf=true add .gitattributes run data
    git -c core.autocrlf=true checkout-index --all --prefix=windows/
    cmp run windows/run && cmp data windows/data || fail "a clone with core.autocrlf=true has other bytes"
    passed=$((passed + 1))
else
    echo "skipped: the line ends of a clone, because git is not installed"
fi
echo "$passed passed, 0 failed"

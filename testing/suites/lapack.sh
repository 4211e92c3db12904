#!/usr/bin/env bash
# Runs the reference LAPACK's own test programs in the sandbox, with the libraries that
# `manyhands cc --install lapack` builds. Fails unless its summary equals that of a native build.
#
#   testing/suites/lapack.sh MANYHANDS WORK
set -euo pipefail

manyhands=$(realpath "$1")
archive=$("$(dirname "$0")/../../deploy/sources/fetch.sh" lapack)
mkdir -p "$2" && cd "$2"

# run_tests FOLDER COMMAND...: builds and runs the tests with a `make` command, and summarises them.
run_tests() (
    [ -d "$1" ] || { mkdir "$1" && tar -xf "$archive" -C "$1" --strip-components=1; }
    cd "$1" && cp make.inc.example make.inc
    local make=("${@:2}" -s -j"$(nproc)" FFLAGS='-O2 -fno-lto' FFLAGS_NOOPT=-O0)
    {
        [ "$1" != native ] || "${make[@]}" blaslib lapacklib
        for folder in TESTING/{MATGEN,LIN,EIG,.}; do "${make[@]}" -C "$folder"; done
        "${make[@]}" -C BLAS/TESTING run
    } >make.log 2>&1 || { tail make.log >&2 && exit 1; }
    python3 lapack_testing.py --short
    grep -ciE 'PASS(ED| -)' BLAS/TESTING/*.out
    ! grep -E 'FAIL|SUSPECT' BLAS/TESTING/*.out
)

"$manyhands" cc --install lapack
library=$("$manyhands" cc -print-file-name=liblapack.a)
MANYHANDS_CC_TRIAL=1 run_tests sandbox "$manyhands" cc --run make {BLAS,LAPACK}LIB="$library" |
    tee sandbox.txt
run_tests native make >native.txt
diff native.txt sandbox.txt
echo "lapack: the native results are the same"

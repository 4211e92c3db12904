#!/usr/bin/env bash
# Runs the reference LAPACK's own test programs in the sandbox, with the libraries that
# `manyhands cc --install lapack` builds. Fails unless its summary equals that of a native build.
# The cases in expected/lapack.txt exceed their thresholds with OpenBLAS's rounding. They must have
# exactly those ratios, and pass in the sandbox with the reference BLAS.
#
#   testing/suites/lapack.sh MANYHANDS WORK
set -euo pipefail

manyhands=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
archive=$("$here/../../deploy/sources/fetch.sh" lapack)
mkdir -p "$2" && cd "$2"

build() { make -s -j"$(nproc)" FFLAGS='-O2 -fno-lto' FFLAGS_NOOPT=-O0 "$@"; }

# Builds and runs the tests, with more arguments for `make`.
# shellcheck disable=SC2120
run_tests() {
    for folder in TESTING/{MATGEN,LIN,EIG,.}; do build "$@" -C "$folder" || return; done
    # The programs of an earlier `cc --run` are no longer executable.
    build -C BLAS/TESTING cleanexe && build "$@" -C BLAS/TESTING run
}

run_natively() {
    # Applies the recipe's correction: the number of tests depends on that uninitialised variable.
    grep -q 'MAXC2NRM = RWORK' SRC/cgeqp3rk.f ||
        sed -n '/geqp3rk/,/^done/p' "$here/../../toolchain/src/setup/library/lapack.sh" | (cd SRC && sh)
    build blaslib lapacklib && run_tests
}

# repeat_listed LIBRARY OUTPUT...: repeats tests, with the reference BLAS in front of the library.
repeat_listed() {
    local libraries=LAPACKLIB="$PWD/librefblas.a $1"
    build -C BLAS/SRC single && build "$libraries" -C TESTING/LIN xlintstrfs &&
        build "$libraries" -C TESTING/EIG xeigtsts && build -C TESTING "${@:2}"
}
export -f build run_tests repeat_listed

in_sandbox() { MANYHANDS_CC_TRIAL=1 "$manyhands" cc --run bash -c '"$@"' bash "$@"; }

# summarise FOLDER COMMAND...: runs the command in a copy of the source, and prints the results.
summarise() (
    [ -d "$1" ] || { mkdir "$1" && tar -xf "$archive" -C "$1" --strip-components=1; }
    cd "$1" && cp make.inc.example make.inc
    "${@:2}" >make.log 2>&1 || { tail make.log >&2 && exit 1; }
    python3 lapack_testing.py --short
    grep -ciE 'PASS(ED| -)' BLAS/TESTING/*.out
    grep -cE 'FAIL|SUSPECT' BLAS/TESTING/*.out || :
)

"$manyhands" cc --install lapack
library=$("$manyhands" cc -print-file-name=liblapack.a)
summarise native run_natively >native.txt
summarise sandbox in_sandbox run_tests {BLAS,LAPACK}LIB="$library"
(cd sandbox/TESTING && grep -iE 'fail|illegal|info *=|result .* is' -- *.out) |
    diff -b "$here/expected/lapack.txt" -
# The reference BLAS itself fails some cases of cblat1 and zblat1.
if grep -E 'FAIL|SUSPECT' --exclude='[cz]blat1.out' sandbox/BLAS/TESTING/*.out; then exit 1; fi
cp -aT sandbox repeated
mapfile -t listed < <(cut -d: -f1 "$here/expected/lapack.txt" | uniq)
summarise repeated in_sandbox repeat_listed "$library" "${listed[@]}" | diff native.txt -
echo "lapack: the native results are the same, except for the listed cases"

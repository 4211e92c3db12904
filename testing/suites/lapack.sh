#!/usr/bin/env bash
# Runs the reference LAPACK's own test programs in the sandbox, with the libraries that
# `manyhands cc --install lapack` builds. Fails unless its summary equals that of a native build.
#
#   testing/suites/lapack.sh MANYHANDS WORK
set -euo pipefail

manyhands=$(realpath "$1")
archive=$("$(dirname "$0")/../../deploy/sources/fetch.sh" lapack)
mkdir -p "$2" && cd "$2"

# Builds and runs the tests, with more arguments for `make`.
make_tests() {
    set -- make -s -j"$(nproc)" FFLAGS='-O2 -fno-lto' FFLAGS_NOOPT=-O0 "$@"
    [[ $* == *BLASLIB=* ]] || "$@" blaslib lapacklib || return
    for folder in TESTING/{MATGEN,LIN,EIG,.}; do "$@" -C "$folder" || return; done
    "$@" -C BLAS/TESTING run
}
export -f make_tests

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
summarise native make_tests >native.txt
MANYHANDS_CC_TRIAL=1 summarise sandbox "$manyhands" cc --run \
    bash -c 'make_tests {BLAS,LAPACK}LIB="$0"' "$library" | tee sandbox.txt
diff native.txt sandbox.txt
echo "lapack: the native results are the same"

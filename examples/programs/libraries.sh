#!/bin/sh
# Tests the recipes of `manyhands cc --install`: each program in libraries/ must print the same
# when it is built natively and for the grid. Building all four libraries takes some minutes.
#
#   examples/programs/libraries.sh [LIBRARY...]
#
# MANYHANDS names the program `manyhands`. The native builds need pkg-config and, on Debian and
# Ubuntu, zlib1g-dev libgmp-dev libgsl-dev libfftw3-dev.
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
manyhands=${MANYHANDS:-manyhands}
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

[ $# -gt 0 ] || set -- zlib gmp gsl fftw
"$manyhands" cc --install "$@"
for library; do
    case $library in
        gmp) packages='gmpxx' ;;
        fftw) packages='fftw3 fftw3f' ;;
        *) packages=$library ;;
    esac
    build="g++ -O2 \"\$1\" -o \"\$2\" \$(pkg-config --cflags --libs $packages)"
    sh -c "$build" sh "$here/libraries/$library.cc" "$work/native"
    "$manyhands" cc --run sh -c "$build" sh "$here/libraries/$library.cc" "$work/grid"
    "$work/native" >"$work/expected"
    "$manyhands" cc-run "$work/grid" >"$work/actual"
    diff "$work/expected" "$work/actual"
    echo "$library: $(wc -l <"$work/actual") lines equal to native"
done

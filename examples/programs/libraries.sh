#!/bin/sh
# Tests the recipes of `manyhands cc --install`: each program in libraries/ must print the same
# when it is built natively and for the grid. Building all libraries takes about 25 minutes.
#
#   examples/programs/libraries.sh [LIBRARY...]
#
# MANYHANDS names the program `manyhands`. The native builds need CMake, pkg-config and the
# system's development packages of the libraries, which `.ci/full` lists.
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
manyhands=${MANYHANDS:-manyhands}
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

[ $# -gt 0 ] || set -- zlib bzip2 xz gmp mpfr gsl fftw eigen boost lapack \
    hdf5 netcdf netcdf-fortran htslib
"$manyhands" cc --install "$@"
build='cmake -S "$1" -B "$2" -DCMAKE_BUILD_TYPE=Release -DLIBRARIES="$3" && cmake --build "$2"'
list=$(echo "$@" | tr ' ' ';')
sh -c "$build" sh "$here/libraries" "$work/native" "$list" >/dev/null
"$manyhands" cc --run sh -c "$build" sh "$here/libraries" "$work/grid" "$list" >/dev/null
for library; do
    printf 'name = "%s"\nmodule = "grid/%s-test"\n' "$library" "$library" >"$work/job.toml"
    timeout 600 "$manyhands" check "$work/job.toml" --native "$work/native/$library-test" \
        >"$work/log" 2>&1 || { cat "$work/log" && echo "$library: failed" && exit 1; }
    echo "$library: equal to native"
done

# shellcheck shell=bash disable=SC2034,SC2154
about='X-ray absorption fine structure (FEFF 6)'
packages='gfortran libncurses-dev' binary=src/feff6/feff6
build() {
    FFLAGS="$FFLAGS -std=legacy" F77=gfortran ./configure
    make -C src/lib libxafs.a && make -C src/feff6
}
input() { cp "$1/src/feff6/TEST/feff.inp" .; }
job='outputs = ["chi.dat", "paths.dat", "feff0*.dat"]'

# shellcheck shell=bash disable=SC2034,SC2154
about='X-ray absorption fine structure (FEFF 6)'
packages='gfortran libncurses-dev' binary=src/feff6/feff6
build() {
    FFLAGS="$FFLAGS -std=legacy" F77=gfortran ./configure
    make -C src/lib libxafs.a && make -C src/feff6
}
input() {
    sed 's/CONTROL.*/CONTROL 1 1 1 1/; s/RMAX.*/RMAX 8/' "$1/src/feff6/TEST/feff.inp" >feff.inp
}
job='outputs = ["paths.dat", "feff0*.dat"]'

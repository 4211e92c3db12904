# shellcheck shell=bash disable=SC2034,SC2154
about='ground state of silicon, by density functional theory'
packages='gfortran libfftw3-dev libopenblas-serial-dev' binary=src/elk libraries='fftw lapack'
build() {
    make -j1 -C src elk F90=gfortran F90_OPTS="$FFLAGS -fopenmp -fallow-argument-mismatch" \
        F90_LIB='-llapack -lblas -lfftw3 -lfftw3f' SRC_MKL=mkl_stub.f90 SRC_MPI=mpi_stub.f90
}
input() {
    cp "$1/species/Si.in" .
    printf '%s\n\n' $'tasks\n0' $'avec\n5.13 5.13 0\n5.13 0 5.13\n0 5.13 5.13' $'ngridk\n2 2 2' \
        $'atoms\n1\nSi.in\n2\n0 0 0\n0.25 0.25 0.25' >elk.in
}
job='outputs = ["TOTENERGY.OUT", "EFERMI.OUT", "GAP.OUT"]'

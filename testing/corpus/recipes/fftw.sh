# shellcheck shell=bash disable=SC2034,SC2154
build() {
    ./configure --prefix="$prefix" --disable-fortran
    make -C fftw install && make -C rfftw install
}

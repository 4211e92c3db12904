# shellcheck shell=bash disable=SC2034,SC2154
about='heat of formation of a protein, by semi-empirical quantum chemistry'
packages='cmake gfortran libopenblas-serial-dev' binary=build/mopac libraries=lapack
build() {
    cmake -B build -DCMAKE_BUILD_TYPE=None -DGIT_HASH=OFF -DTESTS=OFF && make -C build mopac
}
input() { cp "$1/tests/Crambin_1SCF.mop" crambin.mop; }
job='args = ["crambin.mop"]
outputs = ["crambin.out"]'

# shellcheck shell=bash disable=SC2034,SC2154
about='heat of formation of an alkane, by semi-empirical quantum chemistry'
packages='cmake gfortran libopenblas-serial-dev' binary=build/mopac libraries=lapack
build() {
    cmake -B build -DCMAKE_BUILD_TYPE=None -DGIT_HASH=OFF -DTESTS=OFF && make -C build mopac
}
# A chain of 60 carbon atoms.
input() {
    awk 'BEGIN {
        print "PM7 1SCF GRADIENTS\n\n"
        for (i = 0; i < 62; i++) {
            x = 1.27 * i; side = i % 2 ? 1 : -1
            if (i % 61 == 0) { print "H", x - 0.35 * side, 0.2 * side, 0; continue }
            print "C", x, 0.43 * side, 0
            for (z = -0.88; z < 1; z += 1.76) print "H", x, 1.08 * side, z
        }
    }' >wax.mop
}
job='args = ["wax.mop"]
outputs = ["wax.out"]
memory = "1 GiB"'
# The dates have colons.
compare=(--ignore : --ignore TIME)

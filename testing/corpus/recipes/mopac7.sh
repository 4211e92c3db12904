# shellcheck shell=bash disable=SC2034,SC2154
about='vibrations of a molecule, by semi-empirical quantum chemistry'
packages=gfortran binary=fortran/mopac7
build() { ./configure F77=gfortran --disable-shared && make; }
# A chain of eight carbon atoms.
input() {
    {
        printf 'AM1 FORCE LET\noctane\n\nC\nC 1.52 1 0 0 0 0 1\nC 1.52 1 111 1 0 0 2 1\n'
        for at in 3 4 5 6 7; do echo "C 1.52 1 111 1 180 1 $at $((at - 1)) $((at - 2))"; done
        for angle in 60 300; do
            for at in 1 2; do echo "H 1.12 1 110 1 $angle 1 $at $((at + 1)) $((at + 2))"; done
            for at in {3..8}; do echo "H 1.12 1 110 1 $angle 1 $at $((at - 1)) $((at - 2))"; done
        done
        printf 'H 1.12 1 110 1 180 1 %s\n' '1 2 3' '8 7 6'
    } >FOR005
}
job='outputs = ["FOR011"]'
# Finite differences amplify the last bit of `sin` and `cos`, and the modes have arbitrary signs. So
# this compares the energies and the frequencies, to within 0.01.
compare=(--skip stdout --mask TIME)
verify() {
    results() { sed -nE 's/^ *(HEAT OF FORMATION =|ZERO POINT ENERGY|FREQ\.) +(\S+).*/\2/p' "$1"; }
    paste <(results native/stdout) <(results sandbox/stdout) |
        awk '($1 - $2) ^ 2 < 0.015 ^ 2 { equal++ } END { exit NR < 70 || equal < NR }'
}

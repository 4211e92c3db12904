# shellcheck shell=bash disable=SC2034,SC2154
about='self-consistent scattering potentials of copper (FEFF 8)'
packages='feff85exafs gfortran' binary=src/POT/feff8l_pot
build() { make FORTRAN='gfortran -std=legacy'; }
input() { cp "$1/tests/Copper/baseline/withSCF/feff.inp" . && feff8l_rdinp >/dev/null; }
job='outputs = ["log1.dat"]'

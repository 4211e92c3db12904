# shellcheck shell=bash disable=SC2034,SC2154
about="solutions of Rubik's cube"
packages=rubiks native=/usr/bin/rubiks_dikcube
binary=dik/dikcube
build() { make -C dik cube; }
input() { echo 'F1 R2 U3 B1 L1 D2 F3 R1 U1 L2 B3' >moves; }
job='args = ["-t"]
stdin = { file = "input/moves" }'

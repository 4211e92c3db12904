# shellcheck shell=bash disable=SC2034,SC2154
about='prediction of coiled coils in proteins'
packages=ncoils native=/usr/bin/ncoils
binary=ncoils
build() { cc -O2 -I. -o ncoils ncoils.c read_matrix.c -lm; }
input() {
    cp "$1/new.mat" .
    for _ in $(seq 40); do cat "$1/1srya.fa"; done >proteins.fa
}
job='args = ["-w"]
env = { COILSDIR = "." }
stdin = { file = "input/proteins.fa" }'

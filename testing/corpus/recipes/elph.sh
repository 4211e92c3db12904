# shellcheck shell=bash disable=SC2034,SC2154
about='motifs in DNA, by Gibbs sampling'
packages=elph native=/usr/bin/elph
binary=sources/elph
build() { make -C sources; }
input() {
    awk 'BEGIN {
        srand(1)
        for (i = 0; i < 60; i++) {
            print ">sequence" i
            at = int(rand() * 150)
            for (j = 0; j < 150; j++)
                printf "%s%s", j == at ? "ttgacaga" : "", substr("acgt", 1 + int(rand() * 4), 1)
            print ""
        }
    }' >dna.fasta
}
job='args = ["dna.fasta", "LEN=8", "-s", "7", "-x"]'

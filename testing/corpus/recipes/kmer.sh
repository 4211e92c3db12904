# shellcheck shell=bash disable=SC2034,SC2154
about='spliced alignment of transcripts to a genome'
packages=sim4db native=/usr/bin/sim4db
binary=sim4db/sim4db
build() { sh configure.sh && make sim4db/sim4db; }
# Each gene has five exons, and its transcript has a few errors.
input() {
    awk 'function dna(n,  s) { while (n-- > 0) s = s substr("ACGT", 1 + rand() * 4, 1); return s }
    BEGIN {
        srand(1)
        print ">genome" >"genome.fasta"
        for (i = 0; i < 40; i++) {
            print ">transcript" i
            for (j = 0; j < 5; j++) {
                head = dna(30 + rand() * 90); tail = dna(30 + rand() * 90)
                print head dna(2) tail "GT" dna(100 + rand() * 500) "AG" >"genome.fasta"
                print head dna(rand() * 4) tail
            }
        }
    }' >cdna.fasta
}
job='args = ["-genomic", "genome.fasta", "-cdna", "cdna.fasta", "-aligns", "-output", "-"]'

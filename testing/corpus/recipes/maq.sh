# shellcheck shell=bash disable=SC2034,SC2154
about='mapping of short reads to a genome'
packages=maq native=/usr/bin/maq
binary=maq libraries=zlib
# GCC needs -fpermissive too.
build() { ./configure CFLAGS="$CFLAGS -fpermissive" && make; }
input() {
    awk 'function base() { return substr("ACGT", 1 + int(rand() * 4), 1) }
    BEGIN {
        srand(1)
        for (i = 0; i < 200000; i++) genome[i] = base()
        print ">genome" >"genome.fa"
        for (i = 0; i < 200000; i++) printf "%s%s", genome[i], i % 50 < 49 ? "" : "\n" >"genome.fa"
        for (i = 0; i < 20000; i++) {
            at = int(rand() * 199000); read = quality = ""
            for (j = 0; j < 36; j++) {
                read = read (rand() < 0.03 ? base() : genome[at + j])
                quality = quality sprintf("%c", 48 + int(rand() * 25))
            }
            print "@read" i "\n" read "\n+\n" quality >"reads.fq"
        }
    }'
    maq fasta2bfa genome.fa genome.bfa 2>/dev/null && maq fastq2bfq reads.fq reads.bfq 2>/dev/null
}
job='args = ["map", "-s", "1", "reads.map", "genome.bfa", "reads.bfq"]
outputs = ["reads.map"]'

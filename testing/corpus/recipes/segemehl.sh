# shellcheck shell=bash disable=SC2034,SC2154
about='mapping of short reads with gaps'
packages=segemehl native=/usr/bin/segemehl
binary=segemehl.x libraries=zlib needs='bzip2 htslib'
# The Makefile also links ncurses, which the program does not use.
build() { make segemehl LIB='-lhts -lhtscodecs -lbz2 -lz -lm -lpthread'; }
input() {
    awk 'function base() { return substr("ACGT", 1 + int(rand() * 4), 1) }
    BEGIN {
        srand(1)
        print ">genome" >"genome.fa"
        for (i = 0; i < 100000; i++)
            printf "%s%s", genome[i] = base(), i % 50 < 49 ? "" : "\n" >"genome.fa"
        for (i = 0; i < 1000; i++) {
            at = int(rand() * 99000); read = ""
            for (j = 0; j < 75; j++)
                if (rand() > 0.01) read = read (rand() < 0.03 ? base() : genome[at + j])
            print ">read" i "\n" read >"reads.fa"
        }
    }'
}
job='args = ["-x", "genome.idx", "-d", "genome.fa", "-q", "reads.fa"]'
compare=(--ignore @PG)
limit='differs: it reads uninitialised memory'
reported='changes if new heap blocks'

# shellcheck shell=bash disable=SC2034,SC2154
about='simulation of Illumina reads'
packages='pirs automake' native=/usr/bin/pirs
binary=src/pirs/pirs libraries=zlib
# GCC also misses this header.
build() { cd src && autoreconf -i && ./configure CXXFLAGS="$CXXFLAGS -include time.h" && make; }
input() {
    cp "$1"/Profiles/*/{HG00513.PE76.matrix.gz,humNew.gcdep_100.dat,phixv2.InDel.matrix} .
    awk 'BEGIN {
        srand(1); print ">genome"
        for (i = 1; i <= 120000; i++)
            printf "%s%s", substr("ACGT", 1 + int(rand() * 4), 1), i % 60 ? "" : "\n"
    }' >genome.fa
}
job='args = ["simulate", "-S", "1", "-t", "1", "-l", "75", "-B", "HG00513.PE76.matrix.gz",
    "-G", "humNew.gcdep_100.dat", "-I", "phixv2.InDel.matrix", "-o", "reads", "genome.fa"]
outputs = ["reads*.fq"]'
compare=(--ignore 'Compile Date' --ignore 'Current time' --ignore 'Command line'
    --ignore elapsed)
limit='fails: its OpenMP threads wait for each other'
reported='in sem_wait'

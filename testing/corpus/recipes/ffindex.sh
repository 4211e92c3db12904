# shellcheck shell=bash disable=SC2034,SC2154
about='indexed database of small records'
packages='ffindex cmake' native=/usr/bin/ffindex_from_fasta
binary=src/ffindex_from_fasta
build() { cmake -DHAVE_MPI=OFF . && make ffindex_from_fasta; }
input() {
    awk 'BEGIN {
        srand(1)
        for (i = 0; i < 100000; i++) {
            print ">protein" int(rand() * 1e9)
            for (j = 0; j < 4; j++) printf "%s", substr("ACDEFGHIKLMNPQRSTVWY", 1 + rand() * 20)
            print ""
        }
    }' >proteins.fasta
}
job='args = ["-s", "-i", "proteins.ffdata", "proteins.ffindex", "proteins.fasta"]
outputs = ["proteins.ff*"]'
limit='fails: it maps 6.4 GB at once'
reported='an allocation returned NULL'

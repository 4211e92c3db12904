# shellcheck shell=sh disable=SC2034,SC2154
about='mapping of DNA sequences to a reference'
binary=minimap2
libraries=zlib
build() { make sse2only=1 CFLAGS="$CFLAGS"; }
# Simulated reads of 5,000 bases, with sequencing errors, from part of a human chromosome.
input() {
    tar -xOf "$(fetch hmmer)" --wildcards '*/tutorial/dna_target.fa' >genome.fa
    awk '
        function below(limit) { state = 16807 * state % 2147483647; return state % limit }
        !/^>/ { genome = genome $0 }
        END {
            state = 1
            for (piece = 1; piece <= 1500; piece++) {
                print ">" piece
                begin = below(length(genome) - 5000)
                for (base = 1; base <= 5000; base++)
                    printf "%s", below(10) ? substr(genome, begin + base, 1) \
                        : substr("ACGT", 1 + below(4), 1)
                print ""
            }
        }' genome.fa >pieces.fa
}
job='args = ["-t1", "-a", "-x", "map-ont", "genome.fa", "pieces.fa"]'
differs='^@PG.*\n'

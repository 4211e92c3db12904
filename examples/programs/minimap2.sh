# shellcheck shell=sh disable=SC2034,SC2154
about='where pieces of a genome belong in another one'
binary=minimap2
needs=hmmer
libraries=zlib
build() { make sse2only=1 CFLAGS="$CFLAGS"; }
# Pieces of 5,000 bases from anywhere in a part of a human chromosome, as a sequencer reads them: with errors.
input() {
    cp "$work"/hmmer/native/tutorial/dna_target.fa genome.fa
    awk '
        function dice(sides) { state = 16807 * state % 2147483647; return state % sides }
        !/^>/ { genome = genome $0 }
        END {
            state = 1
            for (piece = 1; piece <= 1500; piece++) {
                print ">" piece
                begin = dice(length(genome) - 5000)
                for (base = 1; base <= 5000; base++)
                    printf "%s", dice(10) ? substr(genome, begin + base, 1) : substr("ACGT", 1 + dice(4), 1)
                print ""
            }
        }' genome.fa >pieces.fa
}
job='args = ["-t1", "-a", "-x", "map-ont", "genome.fa", "pieces.fa"]'
differs='^@PG.*\n'

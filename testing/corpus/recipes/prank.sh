# shellcheck shell=bash disable=SC2034,SC2154
about='phylogeny-aware alignment of sequences'
packages=prank native=/usr/bin/prank
binary=src/prank
build() { make -C src prank; }
input() {
    awk 'function base() { return substr("ACGT", 1 + int(rand() * 4), 1) }
    BEGIN {
        srand(1)
        for (j = 0; j < 200; j++) s[0] = s[0] base()
        for (i = 1; i <= 6; i++) {
            parent = s[int(rand() * i)]
            for (j = 1; j <= length(parent); j++) {
                r = rand()
                if (r > 0.01) s[i] = s[i] (r < 0.1 ? base() : substr(parent, j, 1))
                if (r > 0.99) s[i] = s[i] base() base()
            }
            print ">species" i "\n" s[i]
        }
    }' >dna.fasta
}
# It would run MAFFT, Exonerate and BppAncestor if they are installed.
job='args = ["-d=dna.fasta", "-o=aligned", "-seed=1", "-iterate=2", "-showall", "-quiet",
    "-nomafft", "-noanchors", "-nobppa"]
outputs = ["aligned.*"]'

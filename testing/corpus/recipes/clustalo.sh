# shellcheck shell=bash disable=SC2034,SC2154
about='multiple alignment of proteins'
packages=clustalo native=/usr/bin/clustalo
binary=src/clustalo needs=argtable2
build() { ./configure && make; }
input() {
    awk 'function acid() { return substr("ACDEFGHIKLMNPQRSTVWY", 1 + int(rand() * 20), 1) }
    BEGIN {
        srand(1)
        for (j = 0; j < 200; j++) s[0] = s[0] acid()
        for (i = 1; i <= 20; i++) {
            parent = s[int(rand() * i)]
            for (j = 1; j <= length(parent); j++) {
                r = rand()
                if (r > 0.02) s[i] = s[i] (r < 0.2 ? acid() : substr(parent, j, 1))
                if (r > 0.99) s[i] = s[i] acid() acid()
            }
            print ">protein" i "\n" s[i]
        }
    }' >proteins.fa
}
job='args = ["-i", "proteins.fa", "--iter=1", "--outfmt=clustal", "--guidetree-out=tree.dnd"]
outputs = ["tree.dnd"]'

# shellcheck shell=bash disable=SC2034,SC2154
about='genotypes from aligned reads'
packages=soapsnp native=/usr/bin/soapsnp
binary=soapsnp libraries=zlib needs=boost1.74
build() { make soapsnp; }
input() {
    awk 'function base() { return substr("ACGT", 1 + int(rand() * 4), 1) }
    BEGIN {
        srand(1)
        print ">genome" >"genome.fa"
        for (i = 0; i < 5000; i++) {
            allele[0, i] = base(); allele[1, i] = rand() < 0.02 ? base() : allele[0, i]
            printf "%s%s", allele[0, i], i % 50 < 49 ? "" : "\n" >"genome.fa"
        }
        for (at = 0; at < 4960; at += int(rand() * 5)) {
            copy = rand() < 0.5; strand = rand() < 0.5 ? "+" : "-"; read = quality = ""
            for (j = 0; j < 36; j++) {
                read = read (rand() < 0.01 ? base() : allele[copy, at + j])
                quality = quality sprintf("%c", 79 + int(rand() * 25))
            }
            print "read" n++, read, quality, 1, "a", 36, strand, "genome", at + 1, 0
        }
    }' >reads.soap
}
job='args = ["-i", "reads.soap", "-d", "genome.fa", "-o", "consensus", "-u"]
outputs = ["consensus"]
memory = "1 GiB"'

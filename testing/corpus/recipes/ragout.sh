# shellcheck shell=bash disable=SC2034,SC2154
about='synteny blocks of aligned genomes'
packages=ragout native=/usr/bin/ragout-maf2synteny
binary=bin/ragout-maf2synteny
build() { make maf2synteny; }
input() {
    awk 'BEGIN {
        srand(1); n = 3000
        for (i = 0; i < 200; i++) bases = bases "A"
        for (i = 0; i < n; i++) { order[i] = i; sign[i] = 1 }
        for (genome = 1; genome <= 4; genome++) {
            for (inversion = 0; inversion < 40; inversion++) {
                a = int(rand() * (n - 100))
                for (b = a + int(rand() * 100); a <= b; b--) {
                    t = order[a]; order[a] = order[b]; order[b] = t
                    t = sign[a]; sign[a++] = -sign[b]; sign[b] = -t
                }
            }
            for (i = 0; i < n; i++)
                block[order[i]] = block[order[i]] sprintf("s g%d.chr %d 200 %s %d %s\n", genome,
                    200 * (sign[i] > 0 ? i : n - 1 - i), sign[i] > 0 ? "+" : "-", 200 * n, bases)
        }
        for (i = 0; i < n; i++) print "a\n" block[i]
    }' >genomes.maf
}
job='args = ["-o", "blocks", "-b", "5000,1000,100", "genomes.maf"]
outputs = ["blocks/"]'

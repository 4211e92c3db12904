# shellcheck shell=bash disable=SC2034,SC2154
about='coverage of an assembly by read pairs'
packages=reapr native=/usr/lib/reapr/bam2fragCov
binary=src/bam2fragCov libraries=zlib needs='bamtools libtabixpp'
# The archive lacks the bundled libraries that the Makefile names.
build() {
    make -C src bam2fragCov CFLAGS="-O3 $CPPFLAGS -I$prefix/include/bamtools $LDFLAGS" \
        TABIX='-ltabix -lhts -lhtscodecs -lz'
}
input() {
    awk -v OFS='\t' 'BEGIN {
        srand(1); print "@SQ", "SN:contig", "LN:200000"
        for (i = 0; i < 30000; i++) {
            a = 1 + int(rand() * 199000); size = 300 + int(rand() * 200); b = a + size - 50
            print "pair" i, 99, "contig", a, 60, "50M", "=", b, size, "*", "*"
            print "pair" i, 147, "contig", b, 60, "50M", "=", a, -size, "*", "*"
        }
    }' | samtools sort -o pairs.bam
}
job='args = ["pairs.bam", "320", "480"]'

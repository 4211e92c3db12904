# shellcheck shell=bash disable=SC2034,SC2154
about='local alignment of two sequences'
packages='smithwaterman autoconf automake libtool' native=/usr/bin/smithwaterman
binary=smithwaterman needs=libdisorder
# Debian's archive lacks the copy of libdisorder that the upstream Makefile builds.
patched=yes
build() {
    # The header of the makers' copy would hide that of the library that the patched build links.
    rm -f disorder.h
    autoreconf -i && ./configure --disable-shared && make
}
input() { :; }
# Prints a fixed sequence, with this rate of insertions and deletions.
dna() {
    awk -v rate="$1" 'BEGIN {
        srand(1)
        for (i = 0; i < 2000; i++) {
            base = substr("ACGT", 1 + int(rand() * 4), 1); change = rand()
            printf "%s", change < rate ? "" : change < 2 * rate ? base "TA" : base
        }
    }'
}
job="args = ['-p', '-z', '$(dna 0)', '$(dna 0.03)']"

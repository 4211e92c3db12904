# shellcheck shell=bash disable=SC2034,SC2154
about='phylogeny by maximum likelihood'
packages='garli autoconf automake' native=/usr/bin/garli
binary=src/Garli needs=libncl
build() { autoreconf -fi && ./configure --with-ncl="$prefix" && make -C src Garli; }
input() {
    cp "$1"/tests/data/z.11x2178.nex genes.nex
    sed -E 's/^(datafname =).*/\1 genes.nex/; s/^(ofprefix =).*/\1 tree/
        s/^(randseed|searchreps) =.*/\1 = 1/; s/^(stopgen =).*/\1 100/
        s/^(availablememory =).*/\1 64/; s/^(ratehetmodel|invariantsites) =.*/\1 = none/
        s/^(numratecats =).*/\1 1/' "$1"/example/basic/garli.conf >garli.conf
}
job='args = ["-b", "garli.conf"]
outputs = ["tree.best.tre"]'
compare=(--mask Compiled --mask 'Time used')
limit='equal to 5 digits: it uses -ffast-math, of which the build warns'
reported='the native program may use a different order'

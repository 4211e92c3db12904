# shellcheck shell=bash disable=SC2034,SC2154
about='counts of X-ray events in regions of the sky'
packages='funtools autoconf' native=/usr/bin/funcnts
binary=funcnts libraries=zlib
build() { ./mkconfigure && ./configure --with-zlib=-lz && make funcnts; }
input() {
    awk 'BEGIN {
        srand(1); print "x\ty"
        for (i = 0; i < 50000; i++)
            print int(256 * (rand() + rand())) + 1 "\t" int(256 * (rand() + rand())) + 1
    }' >events.txt
    funtable 'events.txt[TEXT(x:J:512,y:J:512)]' events.fits
}
job='args = ["events.fits", "annulus 256 256 0 200 n=40", "circle 60 60 40"]'
limit='fails: it runs a compiler'
reported='no compiler found'

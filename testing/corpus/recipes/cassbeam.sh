# shellcheck shell=bash disable=SC2034,SC2154
about='beam of a Cassegrain antenna'
packages=cassbeam native=/usr/bin/cassbeam
binary=cassbeam needs='glib2.0 fftw'
build() { ./configure CFLAGS="$CFLAGS $CPPFLAGS" && make; }
input() { cp "$1"/examples/vla/* .; }
job='args = ["vla-1500MHz.in", "out=beam"]
outputs = ["beam.*"]'
# It prints the addresses of its structures.
compare=(--mask 0x)
limit='two pixels differ by 1, from rounding'
reported='1 byte differs'

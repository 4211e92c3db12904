# shellcheck shell=bash disable=SC2034,SC2154
about='sampling of sequences by their phylogeny'
packages=physamp native=/usr/bin/bppphysamp
binary=physamp/bppphysamp needs=libbpp-phyl
build() { cmake -DBUILD_STATIC=ON . && make bppphysamp; }
input() { cp "$1"/examples/LSU/* .; }
job='args = ["param=PhySamp.bpp"]
outputs = ["LSU.20.*"]'
compare=(--ignore 'execution time')

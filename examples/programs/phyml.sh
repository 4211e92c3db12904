# shellcheck shell=sh disable=SC2034,SC2154
about='maximum-likelihood phylogenies'
binary=src/phyml
# Both builds use SSE4.1, because other instruction sets would round sums in a different order.
build() { autoreconf -fi && ./configure && make CFLAGS="$CFLAGS -std=c99 -msse4.1"; }
input() { cp "$1/examples/nucleic" .; }
job='
args = ["-i", "nucleic", "-b", "0", "-c", "8", "-o", "lr", "--r_seed", "1", "--no_memory_check"]
outputs = ["nucleic_phyml_*"]'
differs='^.*([Tt]ime|[Vv]ersion|[Cc]ommand line).*\n|^\. \( *\d* sec\)'

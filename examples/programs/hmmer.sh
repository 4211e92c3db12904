# shellcheck shell=sh disable=SC2034,SC2154
about='protein search with profile hidden Markov models'
binary=src/hmmsearch
needs=libdivsufsort
build() {
    # Debian's archive lacks the bundled libdivsufsort, whose templates configure expects.
    mkdir -p libdivsufsort && touch libdivsufsort/Makefile.in libdivsufsort/divsufsort.h.in
    autoreconf -fi
    ./configure --disable-threads
    make -C easel libeasel.a && make -C src hmmsearch
}
input() {
    cp "$1"/tutorial/globins4.hmm .
    for copy in $(seq 200); do sed "s/^>/>$copy-/" "$1"/tutorial/globins45.fa; done >proteins.fa
}
# --max disables the filters, so that the run takes seconds.
job='args = ["--max", "--noali", "globins4.hmm", "proteins.fa"]'
# The first line contains the program's name as it was invoked.
differs='^.*(CPU time|Mc/sec|# Current|# \w+ :: ).*\n'

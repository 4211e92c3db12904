# shellcheck shell=sh disable=SC2034,SC2154
about='proteins of a family, found by a model of it'
binary=src/hmmsearch
patched=yes
needs=libdivsufsort
build() {
    autoreconf -fi
    ./configure --disable-threads
    # One file asks the processor in assembly what it can, but compilers of another family in C.
    [ "$machine" = native ] || make -C easel esl_cpu.o CFLAGS="$CFLAGS -D_MSC_VER=1900"
    make -C easel libeasel.a && make -C src hmmsearch
}
input() {
    cp "$1"/tutorial/globins4.hmm .
    for copy in $(seq 200); do sed "s/^>/>$copy-/" "$1"/tutorial/globins45.fa; done >proteins.fa
}
# Without its filters: the first one turns negative floats into unsigned bytes, which C leaves open. x86 gives
# what the authors want, WebAssembly 0, and then nothing passes.
job='args = ["--max", "--noali", "globins4.hmm", "proteins.fa"]'
# The first line has the name that the program was called by.
differs='^.*(CPU time|Mc/sec|# Current|# \w+ :: ).*\n'

# shellcheck shell=sh disable=SC2034,SC2154
about='multiple sequence alignment'
binary=src/Linux/muscle
needs=hmmer
build() {
    # muscle expects 32-bit pointers on every processor that it does not know.
    export CPPFLAGS="$CPPFLAGS -D__x86_64__"
    make -C src CXXFLAGS="$CXXFLAGS -fopenmp"
}
input() { cp "$work"/hmmer/grid/tutorial/globins45.fa .; }
job='
args = ["-align", "globins45.fa", "-output", "aligned.fa", "-threads", "1"]
outputs = ["aligned.fa"]'

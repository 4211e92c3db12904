# shellcheck shell=sh disable=SC2034,SC2154
about='multiple sequence alignment'
binary=src/Linux/muscle
needs=hmmer
build() {
    # muscle supports only three operating systems, so the build defines one of them.
    export CPPFLAGS="$CPPFLAGS -Dlinux=1"
    make -C src CXXFLAGS="$CXXFLAGS -fopenmp"
}
input() { cp "$work"/hmmer/native/tutorial/globins45.fa .; }
job='
args = ["-align", "globins45.fa", "-output", "aligned.fa", "-threads", "1"]
outputs = ["aligned.fa"]'

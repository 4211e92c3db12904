# shellcheck shell=sh disable=SC2034,SC2154
about='proteins written below each other, so that what they share stands in columns'
binary=src/Linux/muscle
needs=hmmer
build() {
    # For other systems than the three that it knows it lacks a function.
    export CPPFLAGS="$CPPFLAGS -Dlinux=1"
    make -C src CXXFLAGS="$CXXFLAGS -fopenmp"
}
input() { cp "$work"/hmmer/native/tutorial/globins45.fa .; }
job='
args = ["-align", "globins45.fa", "-output", "aligned.fa", "-threads", "1"]
outputs = ["aligned.fa"]'

# shellcheck shell=bash disable=SC2034,SC2154
about='chemical abundances in a nebula'
packages=gfortran binary=neat needs=cfitsio
build() { make -j1 PREFIX=. CFITSIOFLAGS="$LDFLAGS -lcfitsio -lz"; }
input() { cp "$1/examples/NGC6803.dat" .; }
job='args = ["-i", "NGC6803.dat", "--output-format", "text"]
outputs = ["NGC6803.dat_*"]

[[input]]
path = "share/neat"
files = ["grid/Atomic-data/*.*", "grid/config/*", "grid/*/Ilines_levs", "grid/*/complete_line*"]'
# Any line may start with the time, if that has changed.
compare=(--skip stdout)
verify() {
    sed -Ei 's/^ [0-9:]{8} :/ /' {native,sandbox}/stdout && diff -b {native,sandbox}/stdout
}

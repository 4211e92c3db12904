# shellcheck shell=bash disable=SC2034,SC2154
about='chemical abundances in a nebula'
packages=gfortran binary=neat needs=cfitsio
build() { make -j1 PREFIX=. CFITSIOFLAGS="$LDFLAGS -lcfitsio -lz"; }
input() {
    mkdir -p share/neat
    cp "$1"/{Atomic-data/*.*,source/Ilines_levs,utilities/complete_line_list,config/*} share/neat
    cp "$1/examples/NGC6803.dat" .
}
job='args = ["-i", "NGC6803.dat", "--output-format", "text"]
outputs = ["NGC6803.dat_*"]'

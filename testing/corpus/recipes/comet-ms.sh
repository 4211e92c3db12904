# shellcheck shell=bash disable=SC2034,SC2154
about='identification of peptides in mass spectra'
packages=comet-ms native=/usr/bin/comet-ms
binary=comet.exe needs=libmstoolkit
# Debian's archive lacks the copy of MSToolkit that the Makefile's own link rule builds.
build() {
    CXXFLAGS="$CXXFLAGS -D_NOSQLITE"
    make -C CometSearch MSTOOLKIT="$prefix"
    make Comet.o MSTOOLKIT="$prefix"
    g++ -o comet.exe Comet.o -LCometSearch "$LDFLAGS" -lcometsearch -lmstoolkitlite -lexpat -lz
}
# Random proteins, and the b and y ions of a peptide of every tenth one.
input() {
    comet-ms -p >/dev/null
    sed -E 's/^(num_threads) = ./\1 = 2/; s/^(output_txtfile) = ./\1 = 1/' comet.params.new >params
    awk 'BEGIN {
        srand(1)
        split("G A S V T L N D E F K", acid)
        split("57.021 71.037 87.032 99.068 101.048 113.084 114.043 115.027 129.043 147.068", mass)
        for (i = 0; i < 2000; i++) {
            protein = ""; b[0] = 1.007
            for (j = 1; j <= 300; j++) {
                a = j == 12 ? 11 : 1 + int(rand() * (j < 12 ? 10 : 11))
                protein = protein acid[a]; b[j] = b[j - 1] + mass[a]
            }
            print ">protein" i "\n" protein >"proteins.fasta"
            if (i % 10) continue
            whole = b[11] + 146.106
            printf "S\t%d\t%d\t%.4f\nZ\t2\t%.4f\n", i + 1, i + 1, (whole + 1.007) / 2, whole
            for (j = 1; j < 12; j++) {
                printf "%.3f %d\n", b[j], 100 + rand() * 900 | "sort -n"
                printf "%.3f %d\n", whole - b[j] + 1.007, 100 + rand() * 900 | "sort -n"
            }
            fflush(); close("sort -n")
        }
    }' >spectra.ms2
}
job='args = ["-Pparams", "-Dproteins.fasta", "spectra.ms2"]
outputs = ["spectra.txt"]
memory = "1 GiB"'
compare=(--ignore 'Search start' --ignore 'Search end' --ignore CometVersion)

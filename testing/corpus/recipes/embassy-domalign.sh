# shellcheck shell=bash disable=SC2034,SC2154
about='similarity of all pairs of proteins'
packages=embassy-domalign native=/usr/bin/allversusall
binary=src/allversusall needs=emboss
build() {
    ./configure --prefix="$prefix" --without-{x,java,hpdf,pngdriver,mysql,postgresql}
    make -C src allversusall
}
input() {
    local emboss=$1/../../emboss/grid
    cp "$1"/emboss_acd/allversusall.acd .
    cp "$emboss"/emboss/{acd/{codes.*,*.standard},data/EBLOSUM62} .
    awk '/^>/ && ++n > 40 { exit } 1' "$emboss"/test/data/hmm/globins630.fa >globins.fasta
}
job='args = ["-auto"]
env = { EMBOSS_ACDROOT = ".", EMBOSS_DATA = "." }
outputs = ["globins.out"]'

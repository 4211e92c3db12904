# shellcheck shell=bash disable=SC2034,SC2154
about='spliced alignment of proteins with DNA'
packages=exonerate native=/usr/bin/exonerate
binary=src/program/exonerate needs=glib2.0
# The generator of compiled models starts the compiler itself, so it cannot run in the sandbox.
build() {
    ./configure --disable-compiledmodels
    for file in src/{struct,general,sequence,comparison,database,c4,bsdp,sdp,model,hub}/*.c; do
        [[ $file == *.test.c ]] || make -C "${file%/*}" "$(basename "$file" .c).o"
    done
    make -C src/program exonerate
}
input() {
    cat "$1"/test/data/protein/*.fasta >proteins.fa
    cat "$1"/test/data/cdna/*.fasta >dna.fa
}
job='args = ["--model", "protein2genome", "--score", "40", "proteins.fa", "dna.fa"]'
compare=(--ignore 'Command line:' --ignore Hostname:)
limit='the order of its results differs, as between native runs'
reported='a second native run also differs'

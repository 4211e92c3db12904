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
    cp "$1"/test/data/protein/*.fasta .
    cat "$1"/test/data/cdna/*.fasta >dna.fa
}
# The order of the results varies between native runs, unless `--bestn` sorts those of one query.
job='args = ["--model", "protein2genome", "--score", "40", "--bestn", "9", "--forcescan", "target",
    "{query}.protein.fasta", "dna.fa"]

[[axis]]
name = "query"
values = ["calm.human", "htrt.human", "p53.human", "tube.drome"]'
compare=(--samples 4 --ignore 'Command line:' --ignore Hostname:)

# shellcheck shell=bash disable=SC2034,SC2154
about='maximum likelihood superposition of proteins'
packages=theseus native=/usr/bin/theseus
binary=theseus libraries=gsl
# The upstream build is for macOS.
patched=yes
build() { make CC=gcc; }
input() { cp "$1"/examples/1s40.pdb .; }
job='args = ["1s40.pdb"]
outputs = ["theseus_*"]'
compare=(--mask 'run by user' --ignore CPUs --mask 'superimposed in')

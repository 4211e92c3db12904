# shellcheck shell=bash disable=SC2034,SC2154
about='docking of a ligand to a protein'
packages='autodock csh' native=/usr/bin/autodock4
binary=autodock/autodock4
build() { cd autodock && ./configure && make default_parameters.h autodock4; }
input() {
    cp "$1"/autodock/Tests/{1pgp_rec.*,1pgp_lig.pdbqt} .
    sed -E 's/^(ga_num_evals|ga_num_generations) [0-9]+/\1 10000/; s/^ga_run 1/ga_run 3/' \
        "$1"/autodock/Tests/1pgp_seed37.dpf >dock.dpf
}
job='args = ["-p", "dock.dpf", "-l", "dock.dlg"]
outputs = ["dock.dlg"]
memory = "1 GiB"'
# It prints a seed from the clock before it reads the fixed one.
compare=(--mask 'Compiled on' --mask ' at:' --mask 'on host' --mask 'Completion on' --mask Real=
    --mask 'seeded with')

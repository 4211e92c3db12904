# shellcheck shell=bash disable=SC2034,SC2154
about='packing of molecules into a box'
packages='cmake gfortran' binary=build/packmol
build() { cmake -B build -DCMAKE_BUILD_TYPE=None && make -C build; }
input() {
    cp "$1/testing/structure_files/water.pdb" .
    sed 's|./structure_files/||; s/number 1000/number 2100/' \
        "$1/testing/input_files/water_box.inp" >box.inp
}
job='stdin = { file = "input/box.inp" }
outputs = ["output.pdb"]'
compare=(--ignore 'Running time')
limit='differs: its search amplifies the last bit of `sin` and `cos`'
reported='the cause is probably rounding'

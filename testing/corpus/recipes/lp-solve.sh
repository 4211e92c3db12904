# shellcheck shell=bash disable=SC2034,SC2154
about='mixed integer linear programming'
packages=lp-solve native=/usr/bin/lp_solve
binary=lp_solve/bin/ux64/lp_solve
# The script runs a program that it has compiled.
build() { cd lp_solve && MANYHANDS_CC_TRIAL=1 sh ccc; }
input() {
    awk 'function row(  j) { for (j = 0; j < 60; j++) printf " +%d x%d", 1 + rand() * 99, j }
    BEGIN {
        srand(1)
        printf "max:"; row(); print ";"
        for (i = 0; i < 15; i++) { row(); print " <= " 1000 + int(rand() * 200) ";" }
        for (j = 0; j < 55; j++) print "int x" j ";"
    }' >model.lp
}
job='args = ["-S4", "model.lp"]'

#!/bin/bash
# Records the profile for profile-guided optimisation, with tests of CPython's own suite.
. "$HERE/steps/common.sh"

fresh "$WORK/profile"
tests=(binop bisect cmath collections complex dataclasses datetime decimal difflib float fractions
    fstring functools generators heapq int itertools json list long math operator pickle pprint
    random re set sort statistics str struct tuple)
# A failing test still records a profile, and is irrelevant to the cross build.
LLVM_PROFILE_FILE=$PWD/%m.profraw "$HOST_PYTHON" -m test --pgo --randseed 1 "${tests[@]/#/test_}" ||
    true
llvm-profdata-22 merge -o python.profdata ./*.profraw

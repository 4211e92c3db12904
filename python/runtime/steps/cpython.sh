#!/bin/bash
# Cross-compiles CPython and the modules of its standard library.
. "$HERE/steps/common.sh"

cd "$WORK/cpython" || exit
find . '(' -name '*.o' -o -name '*.a' ')' -delete
cross make -j "$JOBS" -f Makefile -f "$HERE/cpython.mk" core.o librest.a

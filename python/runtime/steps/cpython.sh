#!/bin/bash
# Cross-compiles CPython and its extension modules.
. "$HERE/steps/common.sh"

cd "$WORK/cpython" || exit
find . '(' -name '*.o' -o -name '*.a' ')' -delete
make -j "$JOBS" -f Makefile -f "$HERE/cpython.mk" core.o librest.a

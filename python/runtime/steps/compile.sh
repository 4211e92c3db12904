#!/bin/bash
# Cross-compiles one package into a wheel in $WORK/wheels/NAME, with the settings of packages/NAME.
. "$HERE/steps/common.sh"

mapfile -t settings < <(sed '/^#/d; s/^-/setup-args=-/; s/^/-C/' "$HERE/packages/$1")
export CPATH=$HERE/src/$1
rm -rf "$WORK/wheels/$1"
cd "$HERE/.." || exit
python -m manyhands._build.cross "$SDK" "$WORK/compilers/$1" -v --no-build-isolation \
    -Cbuild-dir="$WORK/build/$1" -Ccompile-args=-j"$JOBS" "${settings[@]}" \
    --wheel-dir "$WORK/wheels/$1" "$WORK/src/$1"

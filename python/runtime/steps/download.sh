#!/bin/bash
# Puts the wheel of one pure-Python package into $WORK/wheels/NAME, with its patches applied.
. "$HERE/steps/common.sh"

unpack "$1"
mkdir -p "$WORK/wheels/$1"
python -m zipfile -c "$WORK/wheels/$1/$1.whl" ./*

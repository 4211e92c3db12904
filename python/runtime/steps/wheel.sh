#!/bin/bash
# Packs the library and the wheel of one runtime: wheel.sh plain|numpy.
. "$HERE/steps/common.sh"

unpack_wheel tzdata
python3 "$HERE/package.py" "$1" --work "$WORK" --out "$OUT"

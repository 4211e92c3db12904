#!/bin/bash
# Writes one wheel of the release.
. "$HERE/steps/common.sh"

PYTHONPATH=$HERE/.. python "$HERE/package.py" "$1" --work "$WORK" --out "$OUT"

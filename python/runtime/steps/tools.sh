#!/bin/bash
# Installs the packages' build tools into a virtual environment.
. "$HERE/steps/common.sh"

rm -rf "$WORK/tools"
python3.13 -m venv "$WORK/tools"
"$WORK/tools/bin/pip" install --only-binary :all: --no-deps -r "$HERE/tools.txt"

#!/bin/bash
# Converts one package's wheel for the SDK.
. "$HERE/steps/common.sh"

fresh "$SDK/packages/$1"
PYTHONPATH=$HERE/.. python "$HERE/convert.py" "$WORK" "$1"

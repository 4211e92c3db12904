#!/bin/bash
# Links the step program of one tier.
. "$HERE/steps/common.sh"

mkdir -p "$WORK/programs"
PYTHONPATH=$HERE/.. python "$HERE/tiers.py" link "$WORK" "$1"

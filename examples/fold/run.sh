#!/usr/bin/env bash
# Runs job.toml on a grid of two workers on this machine, and compares the result with the exact
# solution. Usage: run.sh [FOLDER], for the results.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=examples/grid.sh
. "$here/../grid.sh" "${1:-fold-results}"

run_on_grid "$here/job.toml"
cat "$results/analyse/0/folded.csv"
awk -F, 'NR > 1 && ($2 - $4) ^ 2 > (4 * $3) ^ 2 { exit 1 }' "$results/analyse/0/folded.csv" || {
    echo "a folded fraction is more than four standard errors from the exact one" >&2
    exit 1
}
echo "All folded fractions are within four standard errors of the exact ones."
echo "The plot is $results/analyse/0/fold.svg"

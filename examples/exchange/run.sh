#!/usr/bin/env bash
# Builds exchange.c, runs job.toml on a grid of two workers on this machine, and compares the result
# with the exact solution. Usage: run.sh [FOLDER], for the results.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=examples/grid.sh
. "$here/../grid.sh" "${1:-exchange-results}"

"$MANYHANDS" cc -O2 -Wall "$here/exchange.c" -o "$scratch/exchange.wasm" -lm
cp "$here/job.toml" "$scratch"
run_on_grid "$scratch/job.toml"

table=$results/plot/0-stdout
cat "$table"
awk -F, 'NR > 1 && ($2 == 1000 || ($3 - $4) ^ 2 > 0.01 ^ 2) { exit 1 }' "$table" || {
    echo "the run did not converge to within 0.01 of the exact shares" >&2
    exit 1
}
echo "The run stopped within 0.01 of the exact shares. The plot is $results/plot/0-exchange.svg"

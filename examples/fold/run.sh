#!/usr/bin/env bash
# Runs job.toml on a grid of two workers on this machine, and compares the result with the exact
# solution. Usage: run.sh [FOLDER], for the results.
# It builds the binary unless MANYHANDS names one.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
results=${1:-fold-results}
if [ -z "${MANYHANDS:-}" ]; then
    cargo build --release --manifest-path "$here/../../Cargo.toml" -p manyhands
    MANYHANDS=${CARGO_TARGET_DIR:-$here/../../target}/release/manyhands
fi
if [ -e "$results" ]; then
    echo "$results exists; remove it, or name another folder" >&2
    exit 2
fi

grid=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$grid"' EXIT
export MANYHANDS_PROFILE=$grid/scientist

mkfifo "$grid/ready"
"$MANYHANDS" coordinator --data "$grid/coordinator" --listen 127.0.0.1:0 \
    >"$grid/ready" 2>"$grid/coordinator.log" &
pids+=($!)
exec 3<"$grid/ready"
grep -q '^manyhands://' <&3 || { cat "$grid/coordinator.log" >&2; exit 1; }
invite() { "$MANYHANDS" invite --data "$grid/coordinator" --role "$1"; }

"$MANYHANDS" join "$(invite scientist)"
# Two, because each unit needs equal results from two volunteers.
for worker in 1 2; do
    "$MANYHANDS" worker --yes --until-idle 5min --data "$grid/worker-$worker" \
        --join "$(invite worker)" >"$grid/worker-$worker.log" 2>&1 &
    pids+=($!)
done

# On a new grid, the three stages become jobs 1 to 3.
"$MANYHANDS" submit "$here/job.toml" --watch
"$MANYHANDS" fetch 3 --to "$results"
"$MANYHANDS" receipt 3 --json >"$results/receipt.json"
"$MANYHANDS" verify "$results/receipt.json" --outputs "$results" --inputs "$here/job.toml"

echo
cat "$results/analyse/0/folded.csv"
awk -F, 'NR > 1 && ($2 - $4) ^ 2 > (4 * $3) ^ 2 { exit 1 }' "$results/analyse/0/folded.csv" || {
    echo "a folded fraction is more than four standard errors from the exact one" >&2
    exit 1
}
echo "All folded fractions are within four standard errors of the exact ones."
echo "The plot is $results/analyse/0/fold.svg"

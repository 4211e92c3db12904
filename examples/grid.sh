# shellcheck shell=bash
# Runs an example on a temporary grid of two workers on this machine. A script sources this file
# with the folder for its results. It builds the binary unless MANYHANDS names one.
results=$1
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
if [ -e "$results" ]; then
    echo "$results exists; remove it, or name another folder" >&2
    exit 2
fi
if [ -z "${MANYHANDS:-}" ]; then
    cargo build --release --manifest-path "$root/Cargo.toml" -p manyhands
    MANYHANDS=${CARGO_TARGET_DIR:-$root/target}/release/manyhands
fi

scratch=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$scratch"' EXIT

invite() { "$MANYHANDS" invite --data "$scratch/coordinator" --role "$1" 2>/dev/null; }

start_grid() {
    export MANYHANDS_PROFILE=$scratch/scientist
    mkfifo "$scratch/ready"
    "$MANYHANDS" coordinator --data "$scratch/coordinator" --listen 127.0.0.1:0 \
        >"$scratch/ready" 2>"$scratch/coordinator.log" &
    pids+=($!)
    exec 3<"$scratch/ready"
    grep -q '^manyhands://' <&3 || { cat "$scratch/coordinator.log" >&2; exit 1; }
    "$MANYHANDS" join "$(invite scientist)"
    # Two, because each unit needs equal results from two volunteers.
    for worker in 1 2; do
        "$MANYHANDS" worker --yes --until-idle 5min --data "$scratch/worker-$worker" \
            --join "$(invite worker)" >"$scratch/worker-$worker.log" 2>&1 &
        pids+=($!)
    done
}

# run_on_grid JOB_FILE: computes it, fetches its results and verifies their receipt.
run_on_grid() {
    local job
    start_grid
    job=$("$MANYHANDS" submit "$1" --json | sed -n 's/^  "job": \([0-9]*\).*/\1/p')
    "$MANYHANDS" watch "$job"
    "$MANYHANDS" fetch "$job" --to "$results"
    "$MANYHANDS" receipt "$job" --json >"$results/receipt.json"
    "$MANYHANDS" verify "$results/receipt.json" --outputs "$results" --inputs "$1"
    echo
}

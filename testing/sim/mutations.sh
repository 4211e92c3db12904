#!/usr/bin/env bash
# Mutation test of the liveness check. It builds a copy of the last commit with known faults in the
# worker's state machine, and switches them on one at a time. Each must fail a seed that passes
# without it.
#
#   testing/sim/mutations.sh [SEEDS]
set -euo pipefail
cd "$(dirname "$0")/../.."
seeds=${1:-500}
work=$PWD/target/mutations
rm -rf "$work/source"
mkdir -p "$work/source"
git archive HEAD | tar -x -m -C "$work/source"
cd "$work/source"
faults=()

# mutate NAME FILE OLD NEW: replaces OLD with NEW, in which FAULT is true while the fault is on.
mutate() {
    local file=core/src/worker/protocol/$2 text new
    text=$(<"$file")
    [[ $text == *"$3"* ]] || { echo "$file does not contain: $3" >&2; exit 2; }
    new=${4/FAULT/"std::env::var(\"FAULT\").is_ok_and(|it| it == \"$1\")"}
    printf '%s\n' "${text/"$3"/"$new"}" >"$file"
    faults+=("$1")
}

mutate "a reused job number keeps the old job" pipeline.rs \
    'known != job.manifest' 'known != job.manifest && !FAULT'
mutate "a full cache keeps other jobs pinned" fetcher.rs \
    'other.description.id != job' 'other.description.id != job && !FAULT'
mutate "unacknowledged reports are not sent again" reports.rs \
    'self.outbox.requeue();' 'if !FAULT { self.outbox.requeue(); }'
mutate "recovered leases count as running" pipeline.rs \
    '= has_started;' '= has_started; if FAULT { self.leases.set_phase(replica, Phase::Running); }'

CARGO_TARGET_DIR=$work/target RUSTC_WORKSPACE_WRAPPER='' cargo build --quiet -p manyhands-sim
check() { FAULT=$1 "$work/target/debug/manyhands-sim" liveness --from "$2" --seeds 1 2>&1; }

for fault in "${faults[@]}"; do
    for ((seed = 1; seed <= seeds; seed++)); do
        violation=$(check "$fault" "$seed") && continue
        check none "$seed" >/dev/null || { echo "seed $seed fails without a fault" >&2; exit 1; }
        echo "$fault: ${violation%%$'\n'*}"
        continue 2
    done
    echo "$fault: not found in $seeds seeds" >&2
    exit 1
done

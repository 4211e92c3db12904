#!/usr/bin/env bash
# Mutation test of the liveness check: puts known faults into the worker's state machine, one at a
# time, and fails unless the check finds each. It works on a copy of the last commit.
#
#   sim/mutations.sh [SEEDS]
set -euo pipefail
cd "$(dirname "$0")/.."
seeds=${1:-400}
work=$PWD/target/mutations
rm -rf "$work/source"
mkdir -p "$work/source"
git archive HEAD | tar -x -m -C "$work/source"
cd "$work/source"
export CARGO_TARGET_DIR=$work/target
status=0

# mutate NAME FILE OLD NEW: replaces the text OLD in one file of the state machine.
mutate() {
    local file=core/src/worker/protocol/$2 original found
    original=$(<"$file")
    [[ $original == *"$3"* ]] || { echo "$1: $file does not contain: $3" >&2; exit 2; }
    printf '%s\n' "${original/"$3"/"$4"}" >"$file"
    cargo build --quiet -p manyhands-sim 2>"$work/build.log" || { cat "$work/build.log" >&2; exit 2; }
    printf '%s\n' "$original" >"$file"
    for ((seed = 1; seed <= seeds; seed++)); do
        if ! found=$("$CARGO_TARGET_DIR/debug/manyhands-sim" liveness --from "$seed" --seeds 1 2>&1); then
            echo "found: $1: ${found%%$'\n'*}"
            return
        fi
    done
    echo "NOT FOUND in $seeds seeds: $1"
    status=1
}

mutate "a reused job number keeps the old job" pipeline.rs \
    'known != job.manifest' 'known != job.manifest && false'
mutate "a full cache keeps other jobs pinned" fetcher.rs \
    'other.description.id != job' 'other.description.id != job && false'
mutate "unacknowledged reports are not sent again" reports.rs \
    'self.outbox.requeue();' ''
mutate "recovered leases count as running" pipeline.rs \
    'self.leases.insert(grant).has_started = has_started;' 'self.leases.insert(grant); self.leases.set_phase(replica, Phase::Running);'
exit "$status"

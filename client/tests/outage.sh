#!/usr/bin/env bash
# Kills a coordinator during a job, and later restarts it from the same folder at another address.
#
#   client/tests/outage.sh [OUTAGE_SECONDS]     600 by default
#
# One coordinator and three workers run in separate network namespaces on a bridge, without
# internet access or DNS. The workers get only the coordinator's key, and find it by multicast DNS,
# both at the start and after the move. During the outage, one worker is killed and restarted with
# the old address. The scientist's client does not get the new address either. Each unit takes
# several seconds, and has a quorum of two. At the end, every unit must have a result, and the
# ledger must credit each replica once.
#
# Needs root and iproute2. Takes about a minute longer than the outage.
# Set MANYHANDS to use an existing executable instead of building one.
set -euo pipefail
cd "$(dirname "$0")/../.."

OUTAGE_S=${1:-600} WORKERS=3 PREFIX=mhaway NET=10.78.0 TIMEOUT_S=1500
source worker/benches/network.sh
BIN=${MANYHANDS:-$PWD/target/release/manyhands}

start() { # host log command...
  local host=$1 log=$2; shift 2
  setsid ip netns exec "$(ns "$host")" "$@" >"$WORK/$log" 2>"$WORK/$log.err" &
  STARTED+=($!)
  disown
}

await() { # description file pattern [count]: waits for matching lines
  local end=$((SECONDS + TIMEOUT_S))
  until [[ $(grep -c -- "$3" "$2" 2>/dev/null) -ge ${4:-1} ]]; do
    sleep 0.1
    if ((SECONDS > end)); then
      echo "timed out waiting for $1" >&2; tail -3 "$WORK"/*.err >&2; exit 1
    fi
  done
}

as_scientist() {
  ip netns exec "$(ns "$COORDINATOR_HOST")" env MANYHANDS_PROFILE="$WORK/profile" "$BIN" "$@"
}
join_as_scientist() {
  as_scientist join "$(as_scientist invite --data "$WORK/grid" --role scientist 2>/dev/null)" \
    >"$WORK/join" 2>&1
}
now() { date +%s.%N; }
since() { awk -v from="$1" -v to="$(now)" 'BEGIN { printf "%.1f", to - from }'; }

start_coordinator() { # host port
  COORDINATOR_HOST=$1
  start "$1" "coordinator-$1" "$BIN" coordinator --config "$WORK/coordinator.toml" \
    --data "$WORK/grid" --listen "0.0.0.0:$2"
  COORDINATOR=${STARTED[-1]}
  await "a coordinator" "$WORK/coordinator-$1" '^manyhands://'
}

[[ ${MANYHANDS:-} ]] || cargo build --release --locked -p manyhands
add_switch switch mcast_snooping 0
plug_in here eth0 switch $NET.1
plug_in there eth0 switch $NET.2
for worker in $(seq $WORKERS); do plug_in "$worker" eth0 switch $NET.$((10 + worker)); done

echo 'heartbeat = "1 s"' >"$WORK/coordinator.toml"
start_coordinator here 7654
KEY=$(sed -n 's/.*#//p' "$WORK/coordinator-here" | head -1)
join_as_scientist
for worker in $(seq $WORKERS); do
  token=$(as_scientist invite --data "$WORK/grid" --volunteer "volunteer-$worker" 2>/dev/null |
    sed 's/.*#[^.]*\.//')
  printf 'data_dir = "%s"\nalways = true\npriority = "inherited"\nslots = 1\n%s\n' \
    "$WORK/worker-$worker.data" 'slot_memory = "256 MiB"' >"$WORK/worker-$worker.toml"
  start "$worker" "worker-$worker" "$BIN" worker --yes --config "$WORK/worker-$worker.toml" \
    --join "lan#$KEY.$token"
  LAST_WORKER=${STARTED[-1]}
done
for worker in $(seq $WORKERS); do
  await "worker $worker" "$WORK/worker-$worker" "^connected to $NET.1:7654"
done
echo "three workers found the coordinator by its key alone"

# Numbers without a small factor, so that every unit takes all of its steps.
PS=(20011 20021 20023 20029 20047 20051 20063 20071 20089 20101 20107
  20113 20117 20123 20129 20143 20147 20149 20161 20173)
cat >"$WORK/job.toml" <<JOB
name = "outage"
module = "$PWD/tasks/wasm/mersenne.wasm"
kind = "step"
args = ["{p}"]
outputs = ["result.txt"]
memory = "64 MiB"
[quorum]
size = 2
[[axis]]
name = "p"
values = [$(IFS=,; echo "${PS[*]}")]
JOB
UNITS=${#PS[@]}
JOB=$(as_scientist submit "$WORK/job.toml" --json | grep -o '"job": *[0-9]*' | tr -dc 0-9)
start here watch env MANYHANDS_PROFILE="$WORK/profile" "$BIN" watch "$JOB"
await "the first results" "$WORK/watch" "^job $JOB: [4-9] of"

kill -9 -- "-$COORDINATOR"
GONE=$(now)
echo "the coordinator is killed, with $(tail -1 "$WORK/watch" | sed 's/,.*//') done"
for worker in $(seq $WORKERS); do
  await "worker $worker" "$WORK/worker-$worker" "^the coordinator is unreachable"
done
sleep $((OUTAGE_S / 2))
kill -9 -- "-$LAST_WORKER"
# Waits for the worker to exit and unlock its folder.
while kill -0 -- "-$LAST_WORKER" 2>/dev/null; do sleep 0.05; done
start $WORKERS "worker-$WORKERS-again" "$BIN" worker --yes --config "$WORK/worker-$WORKERS.toml" \
    --join "manyhands://$NET.1:7654/#$KEY"
echo "killed a worker, and restarted it with the old address"
sleep $((OUTAGE_S - OUTAGE_S / 2))
start_coordinator there 9999
BACK=$(now)
echo "restarted the coordinator at $NET.2:9999, from the same folder, $(since "$GONE") s later"
for worker in 1 2 "$WORKERS-again"; do
  await "worker $worker" "$WORK/worker-$worker" "^connected to $NET.2:9999"
done
FOUND_S=$(since "$BACK")
echo "all three workers reconnected after $FOUND_S s"
as_scientist jobs >"$WORK/jobs" 2>&1 || { cat "$WORK/jobs" >&2; exit 1; }
# Only the first client that found the new address reports the move.
grep -h 'has moved' "$WORK/jobs" "$WORK/watch.err" | head -1
start there watch-again env MANYHANDS_PROFILE="$WORK/profile" "$BIN" watch "$JOB"
await "the end of the job" "$WORK/watch-again" "is finished"

as_scientist fetch "$JOB" --to "$WORK/results" >/dev/null
as_scientist ledger export "$WORK/ledger.jsonl" >/dev/null
as_scientist ledger verify "$WORK/ledger.jsonl" | head -1
as_scientist receipt "$JOB" --json >"$WORK/receipt.json"
as_scientist receipt "$JOB" | head -3
DONE=$(find "$WORK/results" -name '*result.txt' | wc -l)
PAID=$(grep -c '"kind":"grant"' "$WORK/ledger.jsonl")
TAKEN_BACK=$(grep -c '"kind":"take-back"' "$WORK/ledger.jsonl" || true)
TWICE=$(grep '"kind":"grant"' "$WORK/ledger.jsonl" |
  grep -o '"replica":[0-9]*\|"unit":[0-9]*' | paste - - | sort | uniq -d | wc -l)
COPIES=$(grep -o '"leased":[0-9]*' "$WORK/receipt.json" | head -1 | tr -dc 0-9)
echo
printf '%-34s %s\n' "outage, in seconds" "$OUTAGE_S" "seconds until all reconnected" "$FOUND_S" \
  "units submitted" "$UNITS" \
  "units with a result" "$DONE" "replicas credited" "$PAID" \
  "replicas credited twice" "$TWICE" "total leases" "$COPIES"
echo "figure outage_units_lost $((UNITS - DONE)) units"
echo "figure outage_paid_twice $((TWICE + TAKEN_BACK)) answers"
echo "figure outage_found_s $FOUND_S s"
awk -v copies="$COPIES" -v units="$UNITS" \
  'BEGIN { printf "figure outage_leases_over_needed %.3f x\n", copies / (2 * units) }'
((DONE == UNITS && PAID == 2 * UNITS && TWICE == 0))

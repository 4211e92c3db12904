#!/usr/bin/env bash
# Measures the traffic into a lab: three workers behind a NAT router, with a coordinator outside.
#
#   worker/benches/lan.sh [MANYHANDS]      the executable; the default is target/release/manyhands
#
# Each host is a network namespace. The NAT prevents incoming connections and keeps the coordinator
# from introducing the workers, so they find each other only by mDNS. They join one at a time, and
# each computes a job with the same 4 MiB input. The router counts incoming bytes, headers included.
#
# Needs root, iproute2, nftables and jq.
set -euo pipefail
cd "$(dirname "$0")/../.."

MANYHANDS=$(realpath "${1:-target/release/manyhands}")
PREFIX=mhlab LIMIT_S=120 INPUT_BYTES=4194304
source worker/benches/network.sh

set_up() {
  local host number=1
  clean_up
  add_switch switch
  for host in lab1 lab2 lab3 router; do
    plug_in $host eth0 switch 10.77.0.$number
    number=$((number + 1))
  done
  for host in lab1 lab2 lab3; do ip -n "$(ns "$host")" route add default via 10.77.0.4; done
  ip netns add "$(ns outside)"
  ip -n "$(ns outside)" link set lo up
  ip link add eth1 netns "$(ns router)" type veth peer name eth0 netns "$(ns outside)"
  ip -n "$(ns router)" addr add 203.0.113.2/24 dev eth1
  ip -n "$(ns router)" link set eth1 up
  ip -n "$(ns outside)" addr add 203.0.113.1/24 dev eth0
  ip -n "$(ns outside)" link set eth0 up
  in_ns router sysctl -q -w net.ipv4.ip_forward=1
  in_ns router nft -f - <<'RULES'
table ip nat_router {
  chain postrouting {
    type nat hook postrouting priority 100
    oifname "eth1" masquerade
  }
}
RULES
}

start() { # host args...
  (exec setsid timeout $LIMIT_S ip netns exec "$(ns "$1")" "$MANYHANDS" "${@:2}" \
    >"$WORK/$1.log" 2>&1) &
  STARTED+=($!)
  disown
}

await() { # pattern command...: repeats the command until its output matches
  local end=$((SECONDS + LIMIT_S))
  until "${@:2}" 2>/dev/null | grep -q -- "$1"; do
    ((SECONDS < end)) || { echo "timeout waiting for $1" >&2; tail -5 "$WORK"/*.log >&2; exit 1; }
    sleep 0.1
  done
}

scientist() { in_ns outside env MANYHANDS_PROFILE="$WORK/profile" "$MANYHANDS" "$@"; }
create_invite() { in_ns outside "$MANYHANDS" invite --data "$WORK/coordinator" "$@" 2>/dev/null; }
incoming_bytes() { in_ns router cat /sys/class/net/eth1/statistics/rx_bytes; }

start_worker() { # host
  local invite; invite=$(create_invite --role worker --volunteer "$1")
  cat >"$WORK/$1.toml" <<TOML
invite = "$invite"
data_dir = "$WORK/$1"
slots = 1
slot_memory = "256 MiB"
priority = "inherited"
always = true
TOML
  start "$1" worker --yes --config "$WORK/$1.toml"
  await connected cat "$WORK/$1.log"
}

compute() { # replicas
  local job
  sed "s/^size = .*/size = $1/" "$WORK/job.toml" >"$WORK/job$1.toml"
  job=$(scientist submit "$WORK/job$1.toml" --json | jq .job)
  await "is finished" scientist watch "$job"
}

set_up
cat >"$WORK/coordinator.toml" <<TOML
listen = "203.0.113.1:7654"
heartbeat = "1 s"
# All workers share the router's address, but must still count separately.
own_networks = ["203.0.113.0/24"]
TOML
start outside coordinator --config "$WORK/coordinator.toml" --data "$WORK/coordinator"
await manyhands:// cat "$WORK/outside.log"
scientist join "$(create_invite --role scientist)" >/dev/null 2>&1

head -c $INPUT_BYTES /dev/urandom >"$WORK/input.dat"
cp tasks/wasm/mersenne.wasm "$WORK"
# The program ignores this input; only its download matters.
cat >"$WORK/job.toml" <<TOML
name = "lab"
module = "mersenne.wasm"
kind = "step"
args = ["{p}"]
outputs = ["result.txt"]
memory = "64 MiB"
[quorum]
size = 1
[[axis]]
name = "p"
values = [3]
[[input]]
path = "/in/input.dat"
file = "input.dat"
TOML

before=$(incoming_bytes) number=1
for host in lab1 lab2 lab3; do
  start_worker $host
  # Let the new worker discover its peers before it gets work.
  for ((known = 1; known < number; known++)); do
    await '"known_from": "lan"' in_ns $host "$MANYHANDS" peers --data "$WORK/$host" --json
  done
  compute $number
  now=$(incoming_bytes)
  from_coordinator=$(in_ns $host "$MANYHANDS" peers --data "$WORK/$host" --json |
    jq '[.[].peers[] | select(.role == "coordinator") | .received_bytes] + [.[].whole_bytes] | add')
  from_lan=$(in_ns $host "$MANYHANDS" peers --data "$WORK/$host" --json |
    jq '[.[].peers[] | select(.role == "worker") | .received_bytes] | add // 0')
  echo "$host: $((now - before)) bytes entered the lab;" \
    "blob bytes: $from_coordinator from the coordinator, $from_lan from LAN peers"
  copies=$(awk "BEGIN { printf \"%.3f\", ($now - $before) / $INPUT_BYTES }")
  echo "figure lan_outside_copies_$number $copies copies" >>"$WORK/figures"
  before=$now number=$((number + 1))
done
in_ns lab3 "$MANYHANDS" peers --data "$WORK/lab3"
cat "$WORK/figures"

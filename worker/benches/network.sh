# shellcheck shell=bash
# Helpers for scripts that simulate hosts as network namespaces, with no route off this machine.
#
# PREFIX starts the name of every namespace. On exit, the in-memory folder WORK and the namespaces
# are removed, and the process groups in STARTED are killed. Needs root and iproute2.

WORK=$(mktemp -d "/dev/shm/$PREFIX.XXXXXX")
STARTED=()

ns() { echo "$PREFIX-$1"; }
in_ns() { ip netns exec "$(ns "$1")" "${@:2}"; } # host command...

clean_up() {
  local pid name
  for pid in "${STARTED[@]}"; do kill -9 -- "-$pid" 2>/dev/null || true; done
  STARTED=()
  for name in $(ip netns list | awk '{print $1}' | grep "^$PREFIX-" || true); do
    ip netns del "$name"
  done
}
trap 'clean_up; [[ ${KEEP:-} ]] || rm -rf "$WORK"' EXIT
trap 'exit 130' INT TERM

add_switch() { # name option...
  ip netns add "$(ns "$1")"
  ip -n "$(ns "$1")" link add bridge type bridge "${@:2}"
  ip -n "$(ns "$1")" link set bridge up
}

plug_in() { # host device switch address (the switch port is named p<host>)
  local name; name=$(ns "$1")
  ip netns add "$name" 2>/dev/null || true
  ip link add "$2" netns "$name" type veth peer name "p$1" netns "$(ns "$3")"
  # Disable segmentation offload, or shapers and counters would see 64 KiB packets.
  ip -n "$name" link set "$2" gso_max_segs 1
  ip -n "$(ns "$3")" link set "p$1" gso_max_segs 1
  ip -n "$(ns "$3")" link set "p$1" master bridge up
  ip -n "$name" link set lo up
  ip -n "$name" addr add "$4/24" dev "$2"
  ip -n "$name" link set "$2" up
}

# Limits a link's rate, with bursts of 2 ms and a maximum queueing delay.
limit_rate() { # namespace device mbit queue_ms
  tc -n "$1" qdisc replace dev "$2" root handle 1: tbf rate "$3mbit" \
    burst $(($3 * 250 > 8192 ? $3 * 250 : 8192)) latency "$4ms"
}

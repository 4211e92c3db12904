#!/usr/bin/env bash
# Measures how fast a blob reaches eight peers from a slow origin, and how much the origin sends.
#
#   worker/benches/swarm.sh [SCENARIO...]     runs all scenarios by default
#
# Each host is a network namespace on an isolated bridge, with 20 Mbit/s up and 100 down (tbf). All
# peers start together, and every download is compared with the blob. The origin's traffic includes
# headers. The lower bound on time is Kumar and Ross's, with 1448 payload bytes per 1514 sent.
#
#   relay     64 MiB, forwarded along a chain of Perl scripts without hashing or encryption: the
#             minimum CPU cost of receiving and sending as much as a swarm peer does
#   plain     64 MiB
#   dialout   64 MiB, and peers 5 to 8 accept no incoming connections
#   poison    64 MiB, and a ninth peer that sends corrupt data
#   small     1 MiB
#   delay     64 MiB with a round trip of 40 ms; needs netem
#
# Needs root, iproute2, perl for `relay`, nftables for `dialout`, and two mostly idle cores.
set -euo pipefail
cd "$(dirname "$0")/../.."

PEERS=8 UP=20 DOWN=100 PREFIX=mhswarm NET=10.77.0 LIMIT_S=170
source worker/benches/network.sh
HOST=$PWD/target/release/examples/swarm_host

ip_of() { case $1 in origin) echo $NET.1 ;; *) echo $NET.$((10 + $1)) ;; esac; }

join() { # host
  local name; name=$(ns "$1")
  plug_in "$1" eth0 switch "$(ip_of "$1")"
  ip -n "$name" route replace $NET.0/24 dev eth0 src "$(ip_of "$1")" scope link congctl cubic
  limit_rate "$name" eth0 $UP 50
  limit_rate "$(ns switch)" "p$1" $DOWN 50
}

set_up() { # peers
  local host
  clean_up
  add_switch switch
  for host in origin $(seq 1 "$1"); do join "$host"; done
}

block_incoming() { # host
  in_ns "$1" nft -f - <<'RULES'
table inet lan {
  chain input {
    type filter hook input priority 0
    iif lo accept
    ct state established,related accept
    meta l4proto { tcp, udp } drop
  }
}
RULES
}

add_delay() { # host ms
  tc -n "$(ns "$1")" qdisc add dev eth0 parent 1: handle 2: netem delay "$2ms" limit 10000
}

start() { # host role dialout
  local dir=$WORK/$1; mkdir -p "$dir"
  (cd "$dir" && exec env SW_FILE="$WORK/blob" SW_OUT="$WORK" SW_I="$1" SW_IP="$(ip_of "$1")" \
    SW_ORIGIN_IP="$(ip_of origin)" SW_DIALOUT="$3" \
    setsid timeout $LIMIT_S ip netns exec "$(ns "$1")" "$HOST" "$2" >"$dir/log" 2>&1) &
  STARTED+=($!)
  disown
}

sent_bytes() { in_ns origin cat /sys/class/net/eth0/statistics/tx_bytes; }
now() { date +%s.%N; }

await() { # file...: waits until all files exist
  local file
  for file in "$@"; do
    until [[ -e $file ]]; do
      sleep 0.05
      ((SECONDS <= END_S)) || { echo "timed out waiting for $file" >&2; exit 1; }
    done
  done
}

cpu_s() { # the total CPU seconds of all hosts
  local pid
  for pid in $(for host in origin $(seq 1 $PEERS); do ip netns pids "$(ns "$host")"; done); do
    cat "/proc/$pid/stat" 2>/dev/null || true
  done | sed 's/.*) //' |
    awk -v hz="$(getconf CLK_TCK)" '{ ticks += $12 + $13 } END { print ticks / hz }'
}

run() { # name mib dialout poisoners delay_ms
  local name=$1 mib=$2 dialout=$3 poisoners=$4 delay=$5 host before last good=0
  rm -rf "${WORK:?}"/*
  head -c "${mib}M" /dev/urandom >"$WORK/blob"
  (cd "$WORK" && SW_FILE=$WORK/blob SW_OUT=$WORK "$HOST" prepare)
  set_up $((PEERS + poisoners))
  for host in $dialout; do block_incoming "$host"; done
  for host in origin $(seq 1 $PEERS); do ((delay == 0)) || add_delay "$host" $((delay / 2)); done
  END_S=$((SECONDS + LIMIT_S))
  start origin origin ""
  await "$WORK/origin/ready"
  sleep 0.3
  before=$(sent_bytes)
  START_TIME=$(now)
  for host in $(seq 1 $PEERS); do start "$host" leech "$dialout"; done
  for ((host = PEERS + 1; host <= PEERS + poisoners; host++)); do start "$host" poison ""; done
  await $(seq -f "$WORK/%g/done" 1 $PEERS)
  last=$(stat -c %.9Y $(seq -f "$WORK/%g/done" 1 $PEERS) | sort -n | tail -1)
  for host in $(seq 1 $PEERS); do cmp -s "$WORK/blob" "$WORK/$host/out" && good=$((good + 1)); done
  awk -v name="$name" -v mib="$mib" -v up=$UP -v down=$DOWN -v n=$PEERS -v good="$good" \
    -v took="$(awk "BEGIN { print $last - $START_TIME }")" -v poisoners="$poisoners" \
    -v sent=$(($(sent_bytes) - before)) -v cpu="$(cpu_s)" \
    -v caught="$(cat $(seq -f "$WORK/%g/blamed" 1 $PEERS) | grep -c 1 || true)" 'BEGIN {
      wire = mib * 1048576 * 8 / 1e6 * 1514 / 1448
      bound = wire / up; if (wire / down > bound) bound = wire / down
      together = n * wire / (up + n * up); if (together > bound) bound = together
      percent = 100 * cpu / took / (n + 1); copies = sent / (mib * 1048576)
      printf "%-8s %4d MiB  last %6.2f s  bound %6.2f s  x %5.3f  origin %5.3f",
        name, mib, took, bound, took / bound, copies
      printf "  intact %d of %d  cpu %4.1f %% of a core each", good, n, percent
      print poisoners ? sprintf("  detected by %d", caught) : ""
      suffix = name == "plain" ? "" : "_" name
      printf "figure swarm_cpu_percent%s %.1f %%\n", suffix, percent >>"/dev/fd/3"
      printf "figure swarm_last_over_bound%s %.3f ratio\n", suffix, took / bound >>"/dev/fd/3"
      printf "figure swarm_origin_copies%s %.3f copies\n", suffix, copies >>"/dev/fd/3"
      exit good < n
    }'
  clean_up
}

# Forwards the blob along a chain. Hosts start in reverse order, so each receiver is ready first.
relay() { # mib
  local host next last
  rm -rf "${WORK:?}"/*
  head -c "$1M" /dev/urandom >"$WORK/blob"
  set_up $PEERS
  END_S=$((SECONDS + LIMIT_S))
  for host in $(seq $PEERS -1 1) origin; do
    next=$(case $host in origin) ip_of 1 ;; "$PEERS") ;; *) ip_of $((host + 1)) ;; esac)
    mkdir -p "$WORK/$host"
    (cd "$WORK/$host" && exec setsid timeout $LIMIT_S ip netns exec "$(ns "$host")" \
      perl -MIO::Socket::INET -e '
      my ($next, $from) = @ARGV;
      my ($in, $out, $listener);
      if ($from) { open $in, "<", $from or die } else {
        $listener = IO::Socket::INET->new(LocalPort => 7701, Listen => 1, ReuseAddr => 1) or die;
        open my $ready, ">", "ready" or die;
        $in = $listener->accept or die;
      }
      if ($next) { $out = IO::Socket::INET->new(PeerAddr => $next, PeerPort => 7701) or die }
      while (my $n = sysread $in, my $bytes, 65536) {
        for (my $at = 0; $out && $at < $n;) { $at += syswrite($out, $bytes, $n - $at, $at) // die }
      }
      close $out if $out;
      open my $done, ">", "done" or die;
      close $done;
      sleep 600' "$next" "$([[ $host == origin ]] && echo "$WORK/blob" || true)" >log 2>&1) &
    STARTED+=($!)
    disown
    if [[ $host == origin ]]; then START_TIME=$(now); else await "$WORK/$host/ready"; fi
  done
  await "$WORK/$PEERS/done"
  last=$(stat -c %.9Y "$WORK/$PEERS/done")
  awk -v mib="$1" -v took="$(awk "BEGIN { print $last - $START_TIME }")" -v cpu="$(cpu_s)" \
    -v n=$PEERS 'BEGIN {
      percent = 100 * cpu / took / (n + 1)
      printf "relay    %4d MiB  last %6.2f s  cpu %4.1f %% of a core each\n", mib, took, percent
      printf "figure swarm_cpu_percent_relay %.1f %%\n", percent >>"/dev/fd/3"
    }'
  clean_up
}

cargo build --release -q -p manyhands-swarm --example swarm_host
exec 3>"$WORK.figures"
trap 'clean_up; rm -rf "$WORK" "$WORK.figures"' EXIT
# shellcheck disable=SC2048
for scenario in ${*:-relay plain dialout poison small delay}; do
  case $scenario in
    relay) relay 64 ;;
    plain) run plain 64 "" 0 0 ;;
    dialout) run dialout 64 "5 6 7 8" 0 0 ;;
    poison) run poison 64 "" 1 0 ;;
    small) run small 1 "" 0 0 ;;
    delay)
      if ip netns add $PREFIX-try && in_ns try tc qdisc add dev lo root netem delay 1ms 2>/dev/null
      then
        run delay 64 "" 0 40
      else
        echo "delay    skipped: this system has no netem"
      fi
      clean_up ;;
    *) echo "unknown scenario $scenario; see the list at the top of $0" >&2; exit 2 ;;
  esac
done
cat "$WORK.figures"

#!/usr/bin/env bash
# Measures how uploads to peers affect a volunteer's uplink, and how well its capacity is estimated.
#
#   worker/benches/uplink.sh
#
# A volunteer uploads a blob to four outside peers, through a 20 Mbit/s modem with a 500 ms buffer.
# Each host is an isolated network namespace. In the second of three 30 s phases, another home
# computer uploads at full speed over one TCP connection. A ping from home measures the latency.
#
# Needs root, iproute2, ping and perl, and two mostly idle cores.
set -euo pipefail
cd "$(dirname "$0")/../.."

PEERS=4 UP=20 DOWN=100 QUEUE_MS=500 PREFIX=mhline HOME_NET=198.51.100 NET=203.0.113 PHASE_S=30
source worker/benches/network.sh
HOST=$PWD/target/release/examples/swarm_host

ip_of() {
  case $1 in origin) echo $HOME_NET.1 ;; home) echo $HOME_NET.2 ;; sink) echo $NET.2 ;;
    *) echo $NET.$((10 + $1)) ;; esac
}

set_up() {
  local host
  clean_up
  add_switch internet
  add_switch house
  plug_in modem eth0 house $HOME_NET.254
  plug_in modem eth1 internet $NET.254
  limit_rate "$(ns modem)" eth1 $UP $QUEUE_MS
  limit_rate "$(ns modem)" eth0 $DOWN 50
  in_ns modem sysctl -q -w net.ipv4.ip_forward=1
  for host in origin home; do
    plug_in "$host" eth0 house "$(ip_of "$host")"
    ip -n "$(ns "$host")" route add default via $HOME_NET.254 congctl cubic
  done
  for host in sink $(seq 1 $PEERS); do
    plug_in "$host" eth0 internet "$(ip_of "$host")"
    ip -n "$(ns "$host")" route add default via $NET.254 congctl cubic
    limit_rate "$(ns internet)" "p$host" $DOWN 50
  done
}

start() { # host command...: runs the command in the host's namespace and folder
  local host=$1; shift
  mkdir -p "$WORK/$host"
  (cd "$WORK/$host" && exec env SW_FILE="$WORK/blob" SW_OUT="$WORK" SW_I="$host" \
    SW_IP="$(ip_of "$host")" SW_ORIGIN_IP="$(ip_of origin)" SW_DIALOUT="$DIALOUT" \
    setsid ip netns exec "$(ns "$host")" "$@" >>log 2>&1) &
  STARTED+=($!)
  disown
}

sent_bytes() { in_ns origin cat /sys/class/net/eth0/statistics/tx_bytes; }
sink_kilobytes() { stat -c %s "$WORK/sink/log"; }

# Runs one phase, and reports the uplink's use and the ping time over its last two thirds.
phase() { # name
  local sent other third=$((PHASE_S / 3)) pings
  sleep $third
  sent=$(sent_bytes) other=$(sink_kilobytes)
  pings=$(in_ns home ping -q -i 0.05 -w $((PHASE_S - third)) "$(ip_of sink)" | tail -1)
  awk -v name="$1" -v s=$((PHASE_S - third)) -v sent=$(($(sent_bytes) - sent)) -v up=$UP \
    -v other=$((($(sink_kilobytes) - other) * 1000)) -v pings="${pings#*=}" \
    -v uplink="$(cat "$WORK/origin/uplink")" -v out=/dev/fd/3 'BEGIN {
      split(pings, ping, "/"); split(uplink, estimate, " ")
      wire = up * 1e6 / 8; payload = wire * 1448 / 1514 # capacity with and without headers
      sent = 100 * sent / s / wire; other = 100 * other / s / payload; ratio = estimate[2] / payload
      printf "%-8s  peers %4.1f %%, other traffic %4.1f %%   ", name, sent, other
      printf "ping %5.1f ms, max %5.1f ms   estimate %4.1f %%\n", ping[2], ping[3], 100 * ratio
      printf "figure uplink_%s_given_percent %.1f %%\n", name, sent >>out
      printf "figure uplink_%s_ping_ms %.1f ms\n", name, ping[2] >>out
      if (name == "alone") printf "figure uplink_measured_over_line %.3f ratio\n", ratio >>out
      if (name == "beside") printf "figure uplink_beside_other_percent %.1f %%\n", other >>out
    }'
}

cargo build --release -q -p manyhands-swarm --example swarm_host
exec 3>"$WORK/figures"
head -c 512M /dev/urandom >"$WORK/blob"
(cd "$WORK" && SW_FILE=$WORK/blob SW_OUT=$WORK "$HOST" prepare)
set_up
# No peer can reach another, so all data comes from the volunteer.
DIALOUT=$(seq -s ' ' 1 $PEERS)
SW_UPLOAD=half start origin "$HOST" origin
# The sink prints one byte per 1000 received, so its log size measures the competing upload.
start sink perl -MIO::Socket::INET -e '$| = 1; my $rest = 0;
  my $l = IO::Socket::INET->new(LocalPort => 9000, Listen => 1, ReuseAddr => 1) or die;
  while (my $c = $l->accept) { while (sysread $c, my $b, 65536) {
    $rest += length $b; print "." x int($rest / 1000); $rest %= 1000 } }'
until [[ -e $WORK/origin/ready && -e $WORK/sink/log ]]; do sleep 0.05; done
for host in $(seq 1 $PEERS); do start "$host" "$HOST" leech; done
phase alone
start home perl -MIO::Socket::INET -e 'my $b = "x" x 65536;
  my $s = IO::Socket::INET->new(PeerAddr => shift, PeerPort => 9000) or die;
  my $end = time + shift; while (time < $end) { syswrite $s, $b }' "$(ip_of sink)" $PHASE_S
phase beside
phase after
cat "$WORK/figures"

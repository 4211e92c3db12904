#!/usr/bin/env bash
# Tests installing, upgrading, removing and purging the packages under a real systemd, with a
# running coordinator and worker.
#
#   debootstrap --variant=minbase --include=systemd-sysv,dbus,rpm bookworm SYSTEM
#   deploy/packages/try.sh SYSTEM OLD.deb NEW.deb        or OLD.rpm NEW.rpm
#
# Needs root and systemd-container. SYSTEM is not modified, and has only a private network.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
system=$1 old=$(realpath -e -- "$2") new=$(realpath -e -- "$3")

shared=$(mktemp -d)
trap 'rm -rf "$shared"' EXIT
cp "$old" "$shared/old.${old##*.}"
cp "$new" "$shared/new.${new##*.}"
cp "$here/scenario.sh" "$shared"
cat > "$shared/scenario.service" <<'UNIT'
[Unit]
SuccessAction=poweroff-force
FailureAction=poweroff-force
[Service]
Type=oneshot
ExecStart=/usr/bin/env bash /shared/scenario.sh
TimeoutStartSec=300
StandardOutput=file:/shared/log
StandardError=inherit
UNIT
timeout 400 systemd-nspawn --quiet --directory="$system" --ephemeral --private-network \
    --register=no --keep-unit --console=pipe --bind="$shared:/shared" \
    --bind-ro="$shared/scenario.service:/etc/systemd/system/scenario.service" \
    --boot systemd.wants=scenario.service </dev/null > "$shared/console" 2>&1 || true
[ -s "$shared/log" ] || tail -n 20 "$shared/console"
cat "$shared/log"
[ "$(tail -n 1 "$shared/log")" = "all checks passed" ]

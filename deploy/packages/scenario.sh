#!/usr/bin/env bash
# Installs, upgrades and removes the packages in /shared. `try.sh` runs it inside a container.
set -Eeuo pipefail
trap '{ echo "line $LINENO failed"; tail -n 20 /root/log
    journalctl --no-pager -n 20 -u "manyhands-*"; } >&2' ERR

export HOME=/root DEBIAN_FRONTEND=noninteractive
if [ -e /shared/old.deb ]; then
    # --force-confold avoids the prompt about modified settings.
    options=(-qq -o APT::Sandbox::User=root -o Dpkg::Options::=--force-confold)
    install() { apt-get install "${options[@]}" "$1.deb"; }
    remove() { apt-get remove -qq manyhands; }
else
    # On Debian, rpm's database lacks the system libraries, hence --nodeps.
    install() { rpm -U --nodeps "$1.rpm"; }
    remove() { rpm -e manyhands; }
fi
is() { [ "$(systemctl "is-$1" "manyhands-$2" || true)" = "$3" ] ||
    { echo "manyhands-$2 is not $3"; exit 1; }; }
main_pid() { systemctl show --value --property MainPID "manyhands-$1"; }
wait_until() { timeout "$1" bash -c "until $2; do sleep 0.2; done"; }

install /shared/old > /root/log
manyhands --version
for role in coordinator worker; do is active $role inactive; is enabled $role disabled; done
echo "installed: no service was started"

# Use normal priority, so that other load on the machine does not starve the worker.
mkdir -p /etc/systemd/system/manyhands-worker.service.d
printf '[Service]\nCPUSchedulingPolicy=other\nNice=0\n' \
    > /etc/systemd/system/manyhands-worker.service.d/busy.conf

echo '# mine' >> /etc/manyhands/coordinator.toml
systemctl enable --now manyhands-coordinator
wait_until 30 '[ -e /var/lib/manyhands-coordinator/address ]'
invite=$(manyhands invite --data /var/lib/manyhands-coordinator)
manyhands worker install --system --yes --join "$invite"
wait_until 60 'manyhands hosts --data /var/lib/manyhands-coordinator | grep -q host-'
echo "a coordinator and a worker run as services, and are connected"

before="$(main_pid coordinator) $(main_pid worker)"
install /shared/new > /root/log
for role in coordinator worker; do is active $role active; done
for pid in $before; do [ ! -e "/proc/$pid" ] || { echo "$pid survived the upgrade"; exit 1; }; done
grep -q '^# mine' /etc/manyhands/coordinator.toml
echo "upgraded: both run the new program, and settings are kept"

remove > /root/log
[ ! -e /usr/bin/manyhands ]
for role in coordinator worker; do is active $role inactive; done
[ -s /var/lib/manyhands-coordinator/coordinator.key ]
[ -n "$(ls /var/lib/manyhands-worker/)" ]
grep -qr '^# mine' /etc/manyhands
echo "removed: nothing runs; settings and data are kept"

if [ -e /shared/old.deb ]; then
    apt-get purge -qq manyhands > /root/log
    [ ! -e /etc/manyhands ]
    [ ! -e /etc/systemd/system/manyhands-worker.service ]
    [ -s /var/lib/manyhands-coordinator/coordinator.key ]
    echo "purged: settings are gone, data is kept"
fi
echo "all checks passed"

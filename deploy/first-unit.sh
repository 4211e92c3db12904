#!/usr/bin/env bash
# Measures the time from installing the package on a clean system to its first accepted unit,
# excluding the download. Prints `figure install_to_first_unit_s SECONDS`.
#
#   debootstrap --variant=minbase bookworm SYSTEM
#   deploy/first-unit.sh PACKAGE.deb SYSTEM [OPTION...]
#
# Needs root. It runs in temporary namespaces, so SYSTEM is not modified and there is no network
# access. OPTIONs go to the worker. The default, `--always`, computes at idle priority and needs a
# quiet machine. On a busy one, use `--until-idle 5min`, which computes at normal priority.
set -euo pipefail
package=$(realpath -e -- "$1") system=$(realpath -e -- "$2")
shift 2
cd "$(dirname "$0")/.."
if [ -z "${MANYHANDS_UNSHARED:-}" ]; then
    MANYHANDS_UNSHARED=1 exec unshare --mount --net --pid --fork --kill-child --mount-proc \
        "deploy/$(basename "$0")" "$package" "$system" "$@"
fi
[ $# -gt 0 ] || set -- --always

work=$(mktemp -d)
trap 'umount -l "$work"; rmdir "$work"' EXIT
mount -t tmpfs tmpfs "$work"
ip link set lo up

# The server side: a coordinator with a one-unit job and a quorum of one.
dpkg-deb -x "$package" "$work/server"
export PATH=$work/server/usr/bin:$PATH MANYHANDS_PROFILE=$work/scientist
manyhands coordinator --data "$work/grid" --listen 127.0.0.1:7654 > "$work/ready" &
timeout 30 sh -c 'until [ -s "$1" ]; do sleep 0.05; done' sh "$work/ready"
manyhands join "$(manyhands invite --data "$work/grid" --role scientist)"
invite=$(manyhands invite --data "$work/grid" --role worker)
cat > "$work/job.toml" <<TOML
name = "first"
module = "$PWD/tasks/wasm/mersenne.wasm"
args = ["4423"]
outputs = ["result.txt"]
quorum = { size = 1 }
TOML
timeout 600 manyhands submit "$work/job.toml" --watch > "$work/watched" &
job=$!

# The volunteer's machine.
mkdir "$work/changes" "$work/scratch" \
    "$work/root"
mount -t overlay overlay -o "lowerdir=$system,upperdir=$work/changes,workdir=$work/scratch" \
    "$work/root"
mount -t proc proc "$work/root/proc"
mount --rbind /dev "$work/root/dev"
cp "$package" "$work/root/manyhands.deb"
in_root=(chroot "$work/root" env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin)

started=$(date +%s%N)
"${in_root[@]}" apt-get install -qq -o APT::Sandbox::User=root /manyhands.deb > "$work/installed"
installed=$(date +%s%N)
# There is no terminal for the consent prompt, hence --yes.
"${in_root[@]}" manyhands worker --yes "$@" --join "$invite" &
worker=$!
wait "$job"
accepted=$(date +%s%N)
kill -TERM "$worker"
wait "$worker"

awk -v started="$started" -v installed="$installed" -v accepted="$accepted" 'BEGIN {
    printf "installing took %.1f s\n", (installed - started) / 1e9
    printf "figure install_to_first_unit_s %.1f\n", (accepted - started) / 1e9
}'

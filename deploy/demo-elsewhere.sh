#!/usr/bin/env bash
# Runs `manyhands demo` in other Linux root file systems, to test it with their C libraries.
#
#   debootstrap --variant=minbase bullseye SYSTEM
#   deploy/demo-elsewhere.sh PROGRAM SYSTEM...
#
# Needs root. SYSTEM can be as little as the lib64 and etc folders of an old C library. It is not
# modified, and the demo has no network access.
set -euo pipefail
if [ -z "${MANYHANDS_UNSHARED:-}" ]; then
    MANYHANDS_UNSHARED=1 exec unshare --mount --net --pid --fork --kill-child --mount-proc "$0" "$@"
fi

ip link set lo up
program=$(realpath -e -- "$1")
shift
work=$(mktemp -d)
trap 'umount -lq "$work" || true; rmdir "$work"' EXIT
for system in "$@"; do
    mount -t tmpfs tmpfs "$work"
    mkdir "$work/changes" "$work/scratch" "$work/root"
    mount -t overlay overlay -o "lowerdir=$system,upperdir=$work/changes,workdir=$work/scratch" \
        "$work/root"
    mkdir -p "$work"/root/{proc,dev,tmp}
    mount -t proc proc "$work/root/proc"
    mount --rbind /dev "$work/root/dev"
    cp "$program" "$work/root/manyhands"
    if timeout 600 chroot "$work/root" /manyhands demo > "$work/log" 2>&1; then
        echo "$system: ok"
    else
        cat "$work/log"
        echo "$system: failed"
        exit 1
    fi
    umount -l "$work"
done

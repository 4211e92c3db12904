#!/usr/bin/env bash
# Runs a command of Wine 10 or newer, such as `wine` or `wineserver`. On an older Debian it comes
# from a Debian 13 root in the cache, which `--install` creates. The prefix must be below /tmp.
#
#   deploy/windows/wine.sh --install
#   deploy/windows/wine.sh wine PROGRAM.exe ...
set -euo pipefail
root=${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/wine-trixie
packages=wine,wine64,fonts-wine,fonts-dejavu-core,fontconfig,libxi6,libxrandr2,libxrender1
packages+=,libxcursor1,libxfixes3
# Debian's launcher otherwise asks for the 32-bit half, which nothing here needs.
export WINEDEBUG=${WINEDEBUG:--all}

if [ ! -d "$root" ] && [[ $(wine --version 2>/dev/null) =~ ^wine-[1-9][0-9] ]]; then
    [ "$1" = --install ] || exec "$@"
elif [ "$1" != --install ]; then
    exec bwrap --bind "$root" / --bind /tmp /tmp --dev-bind /dev /dev --proc /proc "$@"
elif [ ! -d "$root" ]; then
    apt-get install -y -qq --no-install-recommends \
        mmdebstrap debian-archive-keyring bubblewrap >/dev/null
    mkdir -p "${root%/*}"
    mmdebstrap --quiet --variant=essential --include="$packages" trixie "$root.$$"
    mv "$root.$$" "$root"
fi

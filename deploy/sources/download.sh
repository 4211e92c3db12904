#!/bin/sh
# Downloads a package into the current folder with the system's own client, so that its mirrors and
# proxies apply. The caller verifies the files. `manyhands cc` embeds this script.
#
#   download.sh apt-source:SUITE/PACKAGE    the files of a Debian source package
#   download.sh apt:SUITE/PACKAGE           a Debian binary package
#   download.sh pip:PLATFORM/NAME==VERSION  a wheel
#   download.sh pip-source:NAME==VERSION    a source distribution
#
# Set MIRROR to a Debian mirror if the system does not have one.
set -eu

client=${1%%:*} package=${1#*:}

system_mirror() {
    . /etc/os-release
    # shellcheck disable=SC2016
    apt-get indextargets --no-release-info --format '$(REPO_URI)' \
        "Release: ${VERSION_CODENAME:-}" 'Component: main' | head -n 1
}

# Uses package lists of its own: the system's may lack sources or the suite, and belong to root.
# The caller's digest replaces the archive's signature, whose key an older system does not have.
from_debian() {
    kind=$1 command=$2
    mirror=${MIRROR:-$(system_mirror)}
    [ -n "$mirror" ] || { echo "apt has no mirror; name one in MIRROR" >&2; exit 1; }
    state=$(mktemp -d)
    trap 'rm -rf "$state"' EXIT
    mkdir -p "$state/lists/partial"
    echo "$kind [trusted=yes] $mirror ${package%%/*} main" >"$state/sources.list"
    set -- -qq -o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=/dev/null \
        -o Dir::State::Lists="$state/lists" -o Dir::State::status=/dev/null \
        -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Acquire::GzipIndexes=false \
        -o Acquire::Languages=none -o APT::Sandbox::User="$(id -un)"
    apt-get "$@" update
    apt-get "$@" "$command" --download-only "${package#*/}"
}

pip() { python3 -m pip --disable-pip-version-check --no-cache-dir "$@"; }

wheel() {
    pip download --quiet --no-deps --only-binary :all: --platform "${package%%/*}" "${package#*/}"
}

# `pip download` would build a source distribution to read its metadata, before anybody has verified
# it. So pip only looks up the address.
source_distribution() {
    name=${package%%==*} version=${package#*==}
    address=$(pip index versions -vv "$name" 2>&1 |
        grep -o "[a-z]*://[^ ]*/$name-$version\.tar\.gz" | head -n 1)
    [ -n "$address" ] || { echo "pip finds no source of $package" >&2; exit 1; }
    curl -fsSLO "$address"
}

case $client in
apt-source) from_debian deb-src source ;;
apt) from_debian deb download ;;
pip) wheel ;;
pip-source) source_distribution ;;
*) echo "unknown kind of origin: $1" >&2 && exit 2 ;;
esac

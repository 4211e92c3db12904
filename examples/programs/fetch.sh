#!/bin/sh
# Fetches source packages of Debian into a folder, with package lists of its own, so that those of the system stay as they are.
#
#   examples/programs/fetch.sh FOLDER [--tar-only] PACKAGE...
set -eu
mkdir -p "$1/apt/lists/partial"
cd "$1"
shift

apt() {
    apt-get -qq -o Dir::Etc::SourceList="$PWD/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
        -o Dir::State::Lists="$PWD/apt/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= "$@"
}

if [ ! -f apt/sources.list ]; then
    . /etc/os-release
    echo "deb-src ${MIRROR:-http://deb.debian.org/debian} $VERSION_CODENAME main" >apt/sources.list
    apt update
fi
apt source --download-only "$@"

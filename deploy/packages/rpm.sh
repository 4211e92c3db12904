#!/usr/bin/env bash
# Packages a staged file tree for Fedora, openSUSE and their derivatives.
#
#   deploy/packages/rpm.sh ROOT PACKAGE.rpm VERSION REVISION x86_64|aarch64
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$1" && pwd) package=$2 version=$3 revision=$4 processor=$5

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rpmbuild -bb --quiet --target "$processor-linux" --define "_topdir $work" \
    --define "tree $root" --define "level ${LEVEL:-9}" \
    --define "version $version" --define "revision $revision" "$here/manyhands.spec"
mv "$work"/RPMS/*/*.rpm "$package"

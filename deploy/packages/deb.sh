#!/usr/bin/env bash
# Packages a staged file tree for Debian and its derivatives.
#
#   deploy/packages/deb.sh ROOT PACKAGE.deb VERSION amd64|arm64 GLIBC
#
# DEBFULLNAME and DEBEMAIL name the maintainer, as with Debian's own tools.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$1 package=$2 version=$3 architecture=$4 glibc=$5

maintainer="${DEBFULLNAME:-The Manyhands developers}${DEBEMAIL:+ <$DEBEMAIL>}"
# Escape the characters that are special in sed's replacement text.
maintainer=$(printf '%s' "$maintainer" | tr '\n' ' ' | sed 's|[\\/&]|\\&|g')
size=$(du -sk --apparent-size "$root" | cut -f1)
install -d -m 755 "$root/DEBIAN"
trap 'rm -rf "$root/DEBIAN"' EXIT
sed "s/@VERSION@/$version/; s/@ARCHITECTURE@/$architecture/; s/@SIZE@/$size/
    s/@GLIBC@/$glibc/; s/@MAINTAINER@/$maintainer/" "$here/debian/control" > "$root/DEBIAN/control"
install -m 755 "$here"/debian/{postinst,prerm,postrm} "$root/DEBIAN"
(cd "$root" && find etc -type f -printf '/%p\n') > "$root/DEBIAN/conffiles"
(cd "$root" && find usr -type f -exec md5sum {} + | sort -k 2) > "$root/DEBIAN/md5sums"
dpkg-deb --root-owner-group -Zxz -z"${LEVEL:-9}" --build "$root" "$package" >/dev/null

#!/usr/bin/env bash
# Packs the program for Apple silicon: an archive, the bare program, and the Python client's wheel.
#
#   deploy/packages/macos.sh OUT VERSION PROGRAM EXTENSION
#
# PROGRAM and EXTENSION must be built for macOS 11. Needs zstd and Python 3.11.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
out=$1 name=manyhands-$2-aarch64-macos program=$3 extension=$4
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
notices=$out/$name-licences.txt

"$here/notices.py" aarch64-apple-darwin >"$notices"
mkdir "$work/$name"
install -m 755 "$program" "$work/$name/manyhands"
cp "$here"/../../LICENSE-{APACHE,MIT} "$work/$name"
cp "$notices" "$work/$name/licences.txt"
# Apple's tar would add a `._` file for each file's extended attributes.
COPYFILE_DISABLE=1 tar -C "$work" -czf "$out/$name.tar.gz" "$name"

zstd -q "-${PACKING:-19}" "$program" -o "$out/$name.zst"
gzip -9n <"$program" >"$out/$name.gz"
python3 "$here/wheel.py" "$out" macosx_11_0_arm64 "$program" "$extension" "$notices"

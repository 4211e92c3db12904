#!/usr/bin/env bash
# Writes the release file with the 64-bit sysroot of `manyhands cc`, which it builds if necessary.
#
#   deploy/packages/sysroot.sh MANYHANDS FOLDER
set -euo pipefail

manyhands=$1
name=manyhands-sysroot-$("$manyhands" --version | cut -d ' ' -f 2)
"$manyhands" cc --install sysroot
library=$("$manyhands" cc -print-file-name=libstdc++.a)
tar -C "${library%/lib/*/libstdc++.a}/" --sort=name --owner=0 --group=0 --numeric-owner \
    --mtime="@${SOURCE_DATE_EPOCH:-0}" --transform "s|^\.|$name|" -c . | gzip -n >"$2/$name.tar.gz"

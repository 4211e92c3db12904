#!/usr/bin/env bash
# Unpacks a source of pins.txt into an empty or new folder, without the archive's top folder. The
# origins of one source may differ in that folder's name, in having one, and in being tar or zip.
#
#   deploy/sources/unpack.sh NAME FOLDER [PINS]
set -euo pipefail

folder=${2:?usage: unpack.sh NAME FOLDER [PINS]}
archive=$("$(dirname "$0")/fetch.sh" "$1" "${@:3}")
mkdir -p "$folder"
staging=$(mktemp -d "$folder/.partial.XXXXXX")
trap 'rm -rf "$staging"' EXIT

# A file that was supplied by hand may have any name.
if cmp -s -n 4 "$archive" <(printf 'PK\3\4'); then
    unzip -q "$archive" -d "$staging"
else
    tar -xf "$archive" -C "$staging" --no-same-owner
fi

# Hidden files beside the top folder do not count: macOS adds them to archives.
top=("$staging"/*)
[[ ${#top[@]} == 1 && -d ${top[0]} ]] || top=("$staging")
shopt -s dotglob
mv "${top[0]}"/* "$folder"

#!/usr/bin/env bash
# Prints the path of a file of pins.txt, and downloads it first if necessary.
#
#   deploy/sources/fetch.sh NAME [PINS]     PINS is another file in the format of pins.txt
#
# The files are kept in MANYHANDS_SOURCES, by default ~/.cache/manyhands/sources. For a machine
# without a network, copy them into that folder, under any name.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
name=${1:?usage: fetch.sh NAME [PINS]} list=${2:-$here/pins.txt}
folder=${MANYHANDS_SOURCES:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/sources}
pins=$(awk -v name="$name" '$1 == name' "$list")
[ -n "$pins" ] || { echo "$list has no source named $name" >&2; exit 2; }
mkdir -p "$folder"
folder=$(cd "$folder" && pwd)

# Prints the file in a folder that has one of the source's digests.
find_pinned() {
    local file digest
    for file in "$1"/*; do
        [ -f "$file" ] || continue
        digest=$(sha256sum <"$file")
        if [[ $pins == *" ${digest%% *} "* ]]; then
            echo "$file"
            return
        fi
    done
    return 1
}

download() {
    case $1 in
    *://*) curl -fsSLO --connect-timeout 30 --speed-limit 1 --speed-time 60 "$1" ;;
    *) sh "$here/download.sh" "$1" ;;
    esac
}

find_pinned "$folder" && exit
staging=$(mktemp -d "$folder/.partial.XXXXXX")
trap 'rm -rf "$staging"' EXIT
while read -r _ _ origin; do
    # A client may fail on a file of the package that is not needed.
    (cd "$staging" && download "$origin") </dev/null >&2 || true
    if file=$(find_pinned "$staging"); then
        # A file of the same name may be another version that somebody put there.
        mv --backup=numbered "$file" "$folder"
        echo "$folder/${file##*/}"
        exit
    fi
    echo "$origin gave no file with the pinned SHA-256" >&2
done <<<"$pins"
printf 'cannot fetch %s. Put one of these files into %s:\n%s\n' "$name" "$folder" "$pins" >&2
exit 1

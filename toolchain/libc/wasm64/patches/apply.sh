#!/usr/bin/env bash
# Applies the patches of one source in the order of their names, and fails if one does not apply.
#
#   apply.sh NAME FOLDER
#
# A rule for hundreds of places is a sed or awk script instead of a diff. It runs on each header in
# FOLDER, and must change at least one.
set -euo pipefail
patches=$(cd "$(dirname "$0")/$1" && pwd)
cd "$2"

rewrite() {
    local header is_changed=false
    while read -r header; do
        "$@" "$header" >"$header.new"
        cmp -s "$header" "$header.new" || is_changed=true
        mv "$header.new" "$header"
    done < <(find . -name '*.h')
    $is_changed
}

for file in "$patches"/*; do
    case $file in
    *.patch) patch --strip=1 --fuzz=0 --forward --batch --silent --no-backup-if-mismatch <"$file" ;;
    *.sed) rewrite sed -E -f "$file" ;;
    *.awk) rewrite awk -f "$file" ;;
    esac || { echo "the patch $1/${file##*/} does not apply" >&2 && exit 1; }
done

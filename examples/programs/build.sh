#!/usr/bin/env bash
# Builds unmodified scientific programs from pinned sources, natively and for the grid. Then
# `measure.py` runs both builds and compares them, directly and on a local grid.
#
#   examples/programs/build.sh              all programs, one script each in this folder
#   examples/programs/build.sh nauty phyml  some of them
#
# MANYHANDS names the `manyhands` binary, and WORK a folder for sources and builds. README.md lists
# the requirements. Nothing is written into this repository.
# shellcheck disable=SC2046,SC2086,SC2154
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
manyhands=${MANYHANDS:-$(command -v manyhands || echo "$here/../../target/release/manyhands")}
work=${WORK:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/programs}

die() { printf 'build.sh: %s\n' "$*" >&2; exit 1; }

[ -x "$manyhands" ] || die "$manyhands not found: build it, or set MANYHANDS"

recipes=$here pins=$here/../../deploy/sources/pins.txt
# shellcheck source=examples/programs/recipes.sh
. "$here/recipes.sh"

[ $# -gt 0 ] || set -- $(all_programs)
built=
for program; do
    [ -f "$here/$program.sh" ] || die "$here/$program.sh not found"
    load "$program"
    if build_once "$name" native && build_once "$name" grid && write_job; then
        printf '%s' "$differs" >"$work/$name/differs"
        built="$built $program"
    fi
done
[ "$built" ] || die 'nothing was built'
exec python3 "$here/measure.py" "$manyhands" "$work" $built

#!/usr/bin/env bash
# Builds Debian's source packages for the grid, and compares each program with a native build.
# Prints a table, and fails if a result is not the expected one. README.md has the details.
#
#   testing/corpus/run.sh [NAME...]
# shellcheck disable=SC2046,SC2154
set -uo pipefail

here=$(cd "$(dirname "$0")" && pwd)
manyhands=${MANYHANDS:-manyhands}
work=${WORK:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/corpus}
recipes=$here/recipes pins=$here/pins.txt
export MAKEFLAGS=${MAKEFLAGS:--j$(nproc)}
# shellcheck source=examples/programs/recipes.sh
. "$here/../../examples/programs/recipes.sh"

compare_with_native() (
    [ -n "$native" ] || build_once "$name" native || return
    : "${native:=$work/$name/native/$binary}"
    write_job && cd "$work/$name" && rm -rf runs || return
    "$manyhands" check job.toml --native "$native" --keep runs "${compare[@]}" >check.log 2>&1 &&
        (cd runs/unit-0 && verify) >>check.log 2>&1
)

[ $# -gt 0 ] || set -- $(all_programs)
status=0
printf '| package | computes | compared with native |\n|---|---|---|\n'
for program; do
    load "$program" || exit
    if ! build_once "$name" grid; then
        result='not built'
    elif compare_with_native; then
        result=equal
    elif [ -n "$limit" ] && grep -qF -- "$reported" "$work/$name"/{grid,check}.log; then
        result=$limit
    else
        result="differs, see $work/$name/check.log"
    fi
    [ "$result" = "${limit:-equal}" ] || status=1
    echo "| $name | $about | $result |"
done
exit $status

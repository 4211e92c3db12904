#!/usr/bin/env bash
# Builds the programs of the speed benchmark: with GCC, with clang, and for the grid.
#
#   testing/speed/build.sh WORK [NAME or SET...]
#
# MANYHANDS names the `manyhands` binary, and BUILDS selects some of `native clang grid`.
# shellcheck disable=SC2034,SC2046
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
root=$here/../..
manyhands=${MANYHANDS:-manyhands}
work=$(mkdir -p "${1:?usage: build.sh WORK [NAME...]}" && cd "$1" && pwd)
shift
recipes=$(mktemp -d)
trap 'rm -r "$recipes"' EXIT
pins=$recipes/pins.txt
export MAKEFLAGS=${MAKEFLAGS:--j$(nproc)}
# shellcheck source=examples/programs/recipes.sh
. "$root/examples/programs/recipes.sh"

programs() { grep -v '^#' "$here/programs.txt"; }

# The recipes are those of the corpus and the examples, with the additions in this folder.
cat "$root"/{deploy/sources,testing/corpus,testing/speed}/pins.txt >"$pins"
cp "$root"/testing/corpus/recipes/*.sh "$recipes"
cp "$root"/examples/programs/*.sh "$recipes"
for file in "$here"/recipes/*.sh; do cat "$file" >>"$recipes/${file##*/}"; done
while read -r program _ _ flags; do echo "flags='$flags'" >>"$recipes/$program.sh"; done \
    < <(programs)

# Many Makefiles name GCC, so clang takes its names. It gets the semantics of `manyhands cc`.
options='-flto -fuse-ld=lld -fwrapv -fno-strict-aliasing -fno-strict-return -ffp-contract=off'
options+=' -ftrivial-auto-var-init=zero -ftrivial-auto-var-init-max-size=8 -Wno-everything'
mkdir "$recipes/clang"
for tool in {gcc,cc}":clang-22 $options" {g++,c++}":clang++-22 $options" {,llvm-}ar:llvm-ar-22 \
    {,llvm-}ranlib:llvm-ranlib-22 nm:llvm-nm-22; do
    printf '#!/bin/sh\nexec %s "$@"\n' "${tool#*:}" |
        install /dev/stdin "$recipes/clang/${tool%%:*}"
done

[ $# -gt 0 ] || set -- tuned held-out
status=0
for program in $(for word; do programs | awk -v it="$word" '$2 == it { print $1 }' | grep . ||
    echo "$word"; done); do
    for build in ${BUILDS:-native clang grid}; do
        case $build in
        native) build_once "$program" native ;;
        clang) PATH=$recipes/clang:$PATH build_once "$program" clang ;;
        grid) build_once "$program" grid && load "$program" && write_job ;;
        *) echo "BUILDS: unknown build $build" >&2 && exit 2 ;;
        esac || status=1
    done
done
exit $status

#!/usr/bin/env bash
# Installs libraries with `manyhands cc --install`, and builds a program for each with CMake. Its
# output must equal that of a native build against the system's library.
#
#   testing/libraries/run.sh MANYHANDS
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd) manyhands=$(realpath "$1")
libraries=(bzip2 xz mpfr eigen boost)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export CMAKE_BUILD_TYPE=Release MAKEFLAGS=${MAKEFLAGS:--j$(nproc)}

"$manyhands" cc --install "${libraries[@]}"
cmake -S "$here" -B native >/dev/null && cmake --build native >/dev/null
"$manyhands" cc --run sh -c 'cmake -S "$0" -B grid && cmake --build grid' "$here" >/dev/null
for library in "${libraries[@]}"; do
    printf 'name = "%s"\nmodule = "grid/%s"\n' "$library" "$library" >job.toml
    "$manyhands" check job.toml --native "native/$library" >check.log 2>&1 ||
        { cat check.log && exit 1; }
    echo "$library: equal"
done

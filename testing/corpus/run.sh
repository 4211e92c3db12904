#!/usr/bin/env bash
# Builds Debian's source packages for the grid, and compares each program with Debian's own build.
# Prints a table, and fails if a result is not the expected one. README.md has the details.
#
#   testing/corpus/run.sh [NAME...]
# shellcheck disable=SC1090,SC2016,SC2046,SC2086,SC2154
set -uo pipefail

here=$(cd "$(dirname "$0")" && pwd)
manyhands=${MANYHANDS:-manyhands}
work=${WORK:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/corpus}
export prefix=$work/prefix MAKEFLAGS=${MAKEFLAGS:--j$(nproc)}

load() {
    name=$1 about='' binary='' native='' packages='' libraries='' needs='' patched='' job=''
    limit='' compare=()
    . "$here/recipes/$name.sh"
}

fetch() { "$here/../../deploy/sources/fetch.sh" "$1" "$here/pins.txt"; }

unpack() {
    tar -xf "$(fetch "$name")" --strip-components=1 || return
    [ -n "$patched" ] || return 0
    tar -xf "$(fetch "$name-patches")" && dpkg-source --before-build .
}

compile() {
    [ -z "$packages" ] || DEBIAN_FRONTEND=noninteractive apt-get install -y -qq \
        --no-install-recommends -o DPkg::Lock::Timeout=600 $packages || return
    [ -z "$libraries" ] || "$manyhands" cc --install $libraries || return
    rm -rf grid && mkdir grid && cd grid && unpack || return
    CFLAGS=-O2 CXXFLAGS=-O2 CPPFLAGS=-I$prefix/include LDFLAGS=-L$prefix/lib \
        CMAKE_PREFIX_PATH=$prefix PKG_CONFIG_PATH=$prefix/lib/pkgconfig \
        "$manyhands" cc --run bash -ec '. "$0"; build' "$here/recipes/$name.sh"
}

# Builds a program or library, after the libraries that it needs, unless that is done.
build_once() (
    load "$1"
    for library in $needs; do build_once "$library" || return; done
    mkdir -p "$work/$name" && cd "$work/$name" || return
    [ ! -e built ] || return 0
    (compile) >build.log 2>&1 </dev/null || { echo "see $PWD/build.log" >&2 && return 1; }
    touch built
)

compare_with_native() (
    cd "$work/$name" && rm -rf input runs && mkdir input || return
    (cd input && input "$work/$name/grid") || return
    printf 'name = "%s"\nmodule = "grid/%s"\n%s\n' "$name" "$binary" "$job" >job.toml
    [ -z "$(ls input)" ] || printf '[[input]]\nfiles = "input/*"\n' >>job.toml
    "$manyhands" check job.toml --native "$native" --keep runs "${compare[@]}" >check.log 2>&1 ||
        { echo "see $PWD/check.log" >&2 && return 1; }
)

[ $# -gt 0 ] || set -- $(cd "$here/recipes" && grep -l '^binary=' -- *.sh | sed 's/\.sh$//')
mkdir -p "$prefix"/{include,lib/pkgconfig}
status=0
printf '| package | computes | compared with native |\n|---|---|---|\n'
for program; do
    load "$program" || exit
    if ! build_once "$name"; then
        result='not built'
    elif ! compare_with_native; then
        result=differs
    else
        result=equal
    fi
    # A known limit must still hold, and it does not excuse a failed build.
    [ "$result" = "$([ -n "$limit" ] && echo differs || echo equal)" ] || status=1
    [ "$result" != differs ] || result=${limit:-differs}
    echo "| $name | $about | $result |"
done
exit $status

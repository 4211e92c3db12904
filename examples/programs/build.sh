#!/bin/sh
# Builds unmodified scientific programs from Debian's sources, natively and for the grid. Then
# `measure.py` runs both builds and compares them, directly and on a local grid.
#
#   examples/programs/build.sh              all programs, one script each in this folder
#   examples/programs/build.sh nauty phyml  some of them
#
# MANYHANDS names the `manyhands` binary, and WORK a folder for sources and builds. README.md lists
# the requirements. Nothing is written into this repository.
# shellcheck disable=SC1007,SC1090,SC2046,SC2154
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
manyhands=${MANYHANDS:-$(command -v manyhands || echo "$here/../../target/release/manyhands")}
work=${WORK:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/programs}

die() { printf 'build.sh: %s\n' "$*" >&2; exit 1; }

[ -x "$manyhands" ] || die "$manyhands not found: build it, or set MANYHANDS"

fetch() { "$here/../../deploy/sources/fetch.sh" "$1"; }

# Unpacks the upstream source into the current folder. `patched` marks a source from which Debian
# removed files, so that it builds only with Debian's patches.
unpack() {
    tar -xf "$archive" --strip-components=1
    [ "$patched" ] || return 0
    tar -xf "$(fetch "$name-patches")"
    sed '/^#/d; /^$/d' debian/patches/series | while read -r patch _; do
        patch -p1 <"debian/patches/$patch" || exit
    done
}

# Runs the current program's `build` function, natively or under `manyhands cc --run`.
# Libraries without a recipe of `--install` go into `prefix`.
build_for_machine() {
    export machine prefix="$work/prefix.$machine"
    export CFLAGS='-O2' CXXFLAGS='-O2' CPPFLAGS="-I$prefix/include" LDFLAGS="-L$prefix/lib"
    set -- sh -uc '. "$1" && build' sh "$here/$name.sh"
    [ "$machine" = grid ] || exec "$@"
    [ -z "$libraries" ] || "$manyhands" cc --install $libraries || return
    "$manyhands" cc --run "$@"
}

# Builds a program or library twice, and writes the job file of a program.
build_both() { # name
    name=$1
    about= binary= needs= libraries= patched= job= differs=
    . "$here/$name.sh"
    for other in $needs; do
        (build_both "$other") || return
    done
    archive=$(fetch "$name") || return
    for machine in native grid; do
        mkdir -p "$work/$name/$machine"
        cd "$work/$name/$machine"
        [ ! -f built ] || continue
        unpack >/dev/null
        (build_for_machine) >build.log 2>&1 ||
            { echo "$name: $machine build failed, see $PWD/build.log" >&2; return 1; }
        touch built
    done
    [ -z "$binary" ] || write_job
}

write_job() {
    version=${archive##*/"$name"_} version=${version%%.orig.*}
    cd "$work/$name"
    rm -rf input
    mkdir input
    (cd input && input "$work/$name/native")
    printf '%s' "$differs" >differs
    {
        printf 'name = "%s %s"\ndescription = "%s"\n' "$name" "${version%%[+~]*}" "$about"
        printf 'module = "grid/%s"\n%s\n\n[quorum]\nsize = 2\n' "$binary" "$job"
        [ -z "$(ls input)" ] || printf '\n[[input]]\nfiles = "input/*"\n'
    } >job.toml
}

[ $# -gt 0 ] || set -- $(cd "$here" && grep -l '^binary=' *.sh | sed 's/\.sh$//')
built=
for program in "$@"; do
    [ -f "$here/$program.sh" ] || die "$here/$program.sh not found"
    if (build_both "$program"); then built="$built $program"; fi
done
[ "$built" ] || die 'nothing was built'
exec python3 "$here/measure.py" "$manyhands" "$work" $built

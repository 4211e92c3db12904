# shellcheck shell=bash disable=SC1090,SC2016,SC2034,SC2086,SC2154
# Builds programs from recipes, natively or for the grid. `testing/corpus/README.md` describes what
# a recipe defines. The script that sources this file sets these variables first:
#
#   recipes     the folder with a NAME.sh for each program and library
#   pins        the file that pins their sources
#   work        the folder for builds
#   manyhands   the executable

source_scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../deploy/sources" && pwd)
fetch() { "$source_scripts/fetch.sh" "$1" "$pins"; }

all_programs() { (cd "$recipes" && grep -lE '(^| )binary=[[:alnum:]]' -- *.sh | sed 's/\.sh$//'); }

load() {
    name=$1 about='' binary='' native='' packages='' libraries='' needs='' patched='' job=''
    differs='' limit='' reported='' flags=-O2 compare=()
    verify() { :; }
    . "$recipes/$name.sh"
}

unpack() {
    "$source_scripts/unpack.sh" "$name" . "$pins" || return
    [ -n "$patched" ] || return 0
    tar -xf "$(fetch "$name-patches")" && dpkg-source --before-build .
}

compile() {
    [ -z "$packages" ] || DEBIAN_FRONTEND=noninteractive apt-get install -y -qq \
        --no-install-recommends -o DPkg::Lock::Timeout=600 $packages || return
    export machine prefix=$work/prefix.$machine
    rm -rf "$machine" && mkdir -p "$machine" "$prefix"/{include,lib/pkgconfig} || return
    cd "$machine" && unpack || return
    set -- bash -ec '. "$0"; build' "$recipes/$name.sh"
    if [ "$machine" = grid ]; then
        [ -z "$libraries" ] || "$manyhands" cc --install $libraries || return
        set -- "$manyhands" cc --run "$@"
    fi
    CFLAGS=$flags CXXFLAGS=$flags FFLAGS=$flags CPPFLAGS=-I$prefix/include LD_RUN_PATH=$prefix/lib \
        LDFLAGS=-L$prefix/lib CMAKE_PREFIX_PATH=$prefix PKG_CONFIG_PATH=$prefix/lib/pkgconfig "$@"
}

# build_once NAME MACHINE: builds in WORK/NAME/MACHINE, after the libraries that it needs. Every
# machine but `grid` uses the system's compiler.
build_once() (
    machine=$2
    load "$1" || return
    for library in $needs; do build_once "$library" "$machine" || return; done
    mkdir -p "$work/$name" && cd "$work/$name" || return
    [ ! -e "$machine.built" ] || return 0
    (compile) >"$machine.log" 2>&1 </dev/null ||
        { echo "$name: the build failed, see $PWD/$machine.log" >&2 && return 1; }
    touch "$machine.built"
)

# Writes the inputs and the job file of the loaded program.
write_job() (
    cd "$work/$name" && rm -rf input && mkdir input || return
    (cd input && input "$work/$name/grid") || return
    # Only Debian's file names state the version in a uniform way.
    title=$name
    [[ ! $(fetch "$name") =~ /"$name"_([^/+~]+)[^/]*\.orig[^/]*$ ]] || title+=" ${BASH_REMATCH[1]}"
    {
        printf 'name = "%s"\ndescription = "%s"\n' "$title" "$about"
        printf 'module = "grid/%s"\n%s\n\n[quorum]\nsize = 2\n' "$binary" "$job"
        [ -z "$(ls input)" ] || printf '\n[[input]]\nfiles = "input/*"\n'
    } >job.toml
)

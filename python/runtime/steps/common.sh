# shellcheck shell=bash disable=SC2034
# Settings and functions of all steps. build.sh exports HERE, WORK, OUT and MANYHANDS.
set -euo pipefail

export LC_ALL=C.UTF-8 TZ=UTC SOURCE_DATE_EPOCH=1749600000 PYTHONHASHSEED=0 PYTHONDONTWRITEBYTECODE=1
unset CFLAGS CXXFLAGS CPPFLAGS LDFLAGS LIBS PYTHONPATH PYTHONHOME
JOBS=${JOBS:-$(nproc)}
# The headers and objects from which runtimes are linked.
SDK=$WORK/sdk
# The C libraries that `manyhands cc --install` does not have.
PREFIX=$WORK/libraries
export PATH=$WORK/tools/bin:$PATH PKG_CONFIG_PATH=$PREFIX/lib/pkgconfig

# fetch NAME: prints the path of a pinned source.
fetch() { "$HERE/../../deploy/sources/fetch.sh" "$1"; }

# cross COMMAND...: runs a command whose compilers produce code for the sandbox.
cross() { "$MANYHANDS" cc --run "$@"; }

# fresh FOLDER: creates an empty folder and enters it.
fresh() {
    rm -rf "$1"
    mkdir -p "$1"
    cd "$1"
}

# unpack NAME: unpacks a source into $WORK/src/NAME, applies its patches and enters the folder.
unpack() {
    local file patch
    file=$(fetch "$1")
    fresh "$WORK/src/$1"
    case $file in
    *.whl) python3.13 -m zipfile -e "$file" . ;;
    *) "$HERE/../../deploy/sources/unpack.sh" "$1" . ;;
    esac
    for patch in "$HERE/patches/$1"/*.patch; do
        [ ! -f "$patch" ] || patch -p1 --fuzz=0 <"$patch"
    done
}

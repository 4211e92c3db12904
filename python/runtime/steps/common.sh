# shellcheck shell=bash disable=SC2034
# Settings and functions of all steps. build.sh exports HERE, WORK and OUT.
set -euo pipefail

export LC_ALL=C TZ=UTC SOURCE_DATE_EPOCH=1749600000 PYTHONHASHSEED=0 PYTHONDONTWRITEBYTECODE=1
unset CFLAGS CXXFLAGS CPPFLAGS LDFLAGS LIBS PYTHONPATH PYTHONHOME
JOBS=${JOBS:-$(nproc)}
SYSROOT=$WORK/sysroot/usr
PREFIX=$WORK/libraries
HOST_PYTHON=$WORK/host/python
# The host Python is instrumented. Only its training run records a profile.
export LLVM_PROFILE_FILE=/dev/null

# The features are listed, because clang's default set grows beyond what workers accept.
TARGET="--target=wasm32-wasip1 --sysroot=$SYSROOT -mcpu=mvp -mmutable-globals -msign-ext"
TARGET+=" -mnontrapping-fptoint -mbulk-memory -msimd128 -ffile-prefix-map=$WORK/="
WASM_CC="clang-22 $TARGET"

# fetch NAME: prints the path of a pinned source.
fetch() { "$HERE/../../deploy/sources/fetch.sh" "$1"; }

# fresh FOLDER: creates an empty folder and enters it.
fresh() {
    rm -rf "$1"
    mkdir -p "$1"
    cd "$1"
}

# unpack NAME: unpacks a tarball into $WORK/src/NAME, applies its patches and enters the folder.
unpack() {
    local file patch
    file=$(fetch "$1")
    fresh "$WORK/src/$1"
    tar -xf "$file" --strip-components=1 --no-same-owner
    for patch in "$HERE/patches/$1"/*.patch; do
        [ ! -f "$patch" ] || patch -p1 --fuzz=0 <"$patch"
    done
}

# unpack_wheel NAME: unpacks a wheel into $WORK/src/NAME and enters the folder.
unpack_wheel() {
    local file
    file=$(fetch "$1")
    fresh "$WORK/src/$1"
    python3 -m zipfile -e "$file" .
}

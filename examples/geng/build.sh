#!/bin/sh
# Downloads the source of nauty 2.8.6 and builds geng.wasm from it, unmodified.
#
#   examples/geng/build.sh [ARCHIVE]
#
# ARCHIVE is nauty2_8_6.tar.gz or Debian's nauty_2.8.6+ds.orig.tar.xz, for a machine without a
# network. OUTPUT names another place for the module. Needs clang-22 lld-22 wasi-libc
# libclang-rt-22-dev-wasm32; WASI_CLANG names another clang.
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ $# -gt 0 ]; then
    export MANYHANDS_SOURCES="$work/sources"
    mkdir "$MANYHANDS_SOURCES"
    cp -- "$1" "$MANYHANDS_SOURCES"
fi
"$here/../../deploy/sources/unpack.sh" nauty "$work/nauty"
(
    cd "$work/nauty"
    for header in nauty naututil gtools; do
        sed -f "$here/wasi-headers.sed" "$header-h.in" >"$header.h"
    done
    # The same files and definitions as the target `geng` of nauty's makefile.
    "${WASI_CLANG:-clang-22}" --target=wasm32-wasi -Wno-deprecated -O3 -w \
        -DWORDSIZE=32 -DMAXN=WORDSIZE \
        -Wl,--strip-all -Wl,-z,stack-size=262144 -o "$work/geng.wasm" \
        geng.c gtools.c nauty.c nautil.c naugraph.c schreier.c naurng.c
)
install -m 644 "$work/geng.wasm" "${OUTPUT:-$here/geng.wasm}"

#!/bin/bash
# Compiles the C libraries behind zlib, bz2, lzma and sqlite3.
. "$HERE/steps/common.sh"

fresh "$PREFIX"
mkdir include lib

# library NAME FLAGS FILE...: compiles files of the current folder into libNAME.a.
library() {
    local name=$1 flags=$2
    shift 2
    # shellcheck disable=SC2086
    printf '%s\n' "$@" | xargs -n 1 -P "$JOBS" $WASM_CC $flags -w -c
    llvm-ar-22 rcs "$PREFIX/lib/lib$name.a" ./*.o
}

unpack zlib
library z '-O2 -DHAVE_UNISTD_H' ./*.c
cp zlib.h zconf.h "$PREFIX/include"

unpack bzip2
library bz2 '-O2 -D_WASI_EMULATED_SIGNAL' blocksort.c bzlib.c compress.c crctable.c decompress.c \
    huffman.c randtable.c
cp bzlib.h "$PREFIX/include"

unpack xz
./configure --host=wasm32-wasi --prefix="$PREFIX" --disable-shared --disable-threads --disable-nls \
    CC="$WASM_CC" CFLAGS=-O2 AR=llvm-ar-22 RANLIB=llvm-ranlib-22
make -j "$JOBS" -C src/liblzma install

unpack sqlite
make -f Makefile.linux-gcc TOP=. BCC=clang-22 sqlite3.c
library sqlite3 '-Os -DSQLITE_THREADSAFE=0 -DSQLITE_OMIT_LOAD_EXTENSION -DSQLITE_OMIT_WAL
    -DSQLITE_ENABLE_MATH_FUNCTIONS -DSQLITE_TEMP_STORE=3 -DHAVE_LOCALTIME_R -DHAVE_USLEEP' sqlite3.c
cp sqlite3.h "$PREFIX/include"

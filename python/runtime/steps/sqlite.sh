#!/bin/bash
# Compiles the library behind the module sqlite3.
. "$HERE/steps/common.sh"

unpack sqlite
make -f Makefile.linux-gcc TOP=. BCC=clang-22 sqlite3.c
"$MANYHANDS" cc -Os -fno-lto -w -c sqlite3.c -DSQLITE_THREADSAFE=0 -DSQLITE_OMIT_LOAD_EXTENSION \
    -DSQLITE_OMIT_WAL -DSQLITE_ENABLE_MATH_FUNCTIONS -DSQLITE_TEMP_STORE=3 -DHAVE_LOCALTIME_R \
    -DHAVE_USLEEP -DSQLITE_MAX_MMAP_SIZE=0
llvm-ar-22 rcs libsqlite3.a sqlite3.o
install -Dm644 -t "$PREFIX/lib" libsqlite3.a
install -Dm644 -t "$PREFIX/include" sqlite3.h

#!/bin/bash
# Compiles our own C files, and puts everything that all runtimes link into the SDK.
. "$HERE/steps/common.sh"

fresh "$WORK/interpreter"
"$MANYHANDS" cc -O2 -fno-lto -U__wasi__ -DNDEBUG -Wall -Werror -I"$SDK/include" \
    "$(numpy-config --cflags)" -c "$HERE"/src/{.,numpy}/*.c
mkdir -p "$SDK/lib"
cd "$SDK/lib" || exit
"$MANYHANDS" cc -r -o python.o "$WORK"/interpreter/*.o "$WORK/cpython/core.o"
cp "$WORK/cpython/librest.a" "$PREFIX/lib/libsqlite3.a" .
for name in z bz2 lzma lapack; do
    cp "$("$MANYHANDS" cc -print-file-name="lib$name.a")" .
done

# shellcheck shell=sh
make libbz2.a CFLAGS="$CFLAGS"
mkdir -p "$DESTDIR$PREFIX/include" "$DESTDIR$PREFIX/lib"
cp bzlib.h "$DESTDIR$PREFIX/include"
cp libbz2.a "$DESTDIR$PREFIX/lib"

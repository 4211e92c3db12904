# shellcheck shell=bash disable=SC2034,SC2154
libraries=zlib needs=expat
# Debian's archive lacks the copies of zlib, Expat and SQLite.
build() {
    flags='-Iinclude -DGCC -D_NOSQLITE -D_LARGEFILE_SOURCE -D_FILE_OFFSET_BITS=64'
    make lite ZLIB= EXPAT= CFLAGS="$CFLAGS $CPPFLAGS $flags $LDFLAGS -lz -lexpat"
    cp libmstoolkitlite.a "$prefix/lib" && cp include/* "$prefix/include"
}

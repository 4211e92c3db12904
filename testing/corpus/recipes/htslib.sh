# shellcheck shell=bash disable=SC2034,SC2154
packages=autoconf libraries=zlib needs=htscodecs
build() {
    autoreconf -i
    ./configure --prefix="$prefix" --with-external-htscodecs --disable-bz2 --disable-lzma
    make libhts.a install-pkgconfig && cp libhts.a "$prefix/lib" && cp -r htslib "$prefix/include"
}

# shellcheck shell=bash disable=SC2034,SC2154
libraries=zlib
build() {
    ./configure --prefix="$prefix" --disable-bz2
    make -C htscodecs install && make install-data-am
}

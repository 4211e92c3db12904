# shellcheck shell=bash disable=SC2034,SC2154
packages='autoconf automake libtool'
build() {
    autoreconf -fi && ./configure --prefix="$prefix" --with-constfuncs && make -C ncl install
}

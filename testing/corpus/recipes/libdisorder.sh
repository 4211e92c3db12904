# shellcheck shell=bash disable=SC2034,SC2154
# Debian's patches declare the functions for C++.
patched=yes packages='autoconf automake libtool'
build() {
    cd code && autoreconf -i && ./configure --prefix="$prefix" --disable-shared && make install
}

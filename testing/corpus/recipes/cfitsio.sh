# shellcheck shell=bash disable=SC2034,SC2154
libraries=zlib packages=zlib1g-dev
build() { ./configure --prefix="$prefix" --disable-curl && make && make install; }

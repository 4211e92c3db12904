# shellcheck shell=bash disable=SC2034,SC2154
packages='automake libtool' needs=mpfr4
build() { autoreconf -fi && ./configure --prefix="$prefix" && make -C src install; }

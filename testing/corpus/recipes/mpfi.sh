# shellcheck shell=bash disable=SC2034,SC2154
packages='automake libtool' needs=mpfr4
build() {
    # The release lacks this file, whose function Sollya does not use.
    touch src/div_ext.c
    autoreconf -fi && ./configure --prefix="$prefix" && make SUBDIRS=src install
}

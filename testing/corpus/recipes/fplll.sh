# shellcheck shell=bash disable=SC2034,SC2154
packages='automake libtool pkgconf' needs=mpfr4
# The specialised enumerations take very long to compile.
build() {
    autoreconf -fi
    ./configure --prefix="$prefix" --without-qd --disable-recursive-enum \
        --with-max-parallel-enum-dim=0
    make -C fplll install-libLTLIBRARIES install-data
}

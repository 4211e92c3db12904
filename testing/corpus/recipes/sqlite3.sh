# shellcheck shell=bash disable=SC2034,SC2154
packages=tcl
build() {
    ./configure --prefix="$prefix" --disable-tcl
    make BCC="$CC_FOR_BUILD" lib_install sqlite3.h && cp sqlite3.h "$prefix/include"
}

# shellcheck shell=bash disable=SC2034,SC2154
build() {
    ./configure --prefix="$prefix"
    make install-libLTLIBRARIES install-nodist_includeHEADERS install-pkgconfigDATA
}

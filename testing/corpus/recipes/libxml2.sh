# shellcheck shell=bash disable=SC2034,SC2154
build() {
    ./configure --prefix="$prefix" --with-minimum --with-reader
    make install-libLTLIBRARIES install-binSCRIPTS && make -C include install
}

# shellcheck shell=bash disable=SC2034,SC2154
needs=libbpp-seq
build() {
    cmake -DCMAKE_INSTALL_PREFIX="$prefix" -DBUILD_TESTING=OFF -DCMAKE_BUILD_TYPE=None .
    make install
}

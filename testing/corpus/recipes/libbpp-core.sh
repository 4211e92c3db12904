# shellcheck shell=bash disable=SC2034,SC2154
packages=cmake
# GCC 11 and later need Debian's patches too.
patched=yes
build() {
    cmake -DCMAKE_INSTALL_PREFIX="$prefix" -DBUILD_TESTING=OFF -DCMAKE_BUILD_TYPE=None .
    make install
}

# shellcheck shell=sh disable=SC2034,SC2154
# A suffix array library, which hmmer needs.
build() {
    cmake -DCMAKE_BUILD_TYPE=None -DCMAKE_INSTALL_PREFIX="$prefix" \
        -DBUILD_SHARED_LIBS=OFF -DBUILD_EXAMPLES=OFF .
    make install
}

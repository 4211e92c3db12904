# shellcheck shell=bash disable=SC2034,SC2154
packages=cmake
build() {
    cmake -S expat -B build -DCMAKE_INSTALL_PREFIX="$prefix" -DEXPAT_SHARED_LIBS=OFF \
        -DEXPAT_BUILD_TOOLS=OFF -DEXPAT_BUILD_EXAMPLES=OFF -DEXPAT_BUILD_TESTS=OFF
    make -C build install
}

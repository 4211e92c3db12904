# shellcheck shell=bash disable=SC2034,SC2154
packages=cmake
build() {
    cmake -B out -DCMAKE_INSTALL_PREFIX="$prefix" -Dtiff-{tools,tests,contrib,docs}=OFF \
        -D{cxx,zlib,lzma,jpeg,old-jpeg}=OFF
    make -C out install
}

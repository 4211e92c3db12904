# shellcheck shell=bash disable=SC2034,SC2154
packages=cmake
build() {
    cmake -DCMAKE_INSTALL_PREFIX="$prefix" -DENABLE_SHARED=OFF -DWITH_{TURBOJPEG,SIMD}=OFF .
    make jpeg-static
    cp libjpeg.a "$prefix/lib" && cp jconfig.h jerror.h jmorecfg.h jpeglib.h "$prefix/include"
}

# shellcheck shell=bash disable=SC2034,SC2154
needs=htslib
build() {
    make libtabix.a HTS_HEADERS= INCLUDES="$CPPFLAGS"
    cp libtabix.a "$prefix/lib" && install -Dt "$prefix/include/tabix" tabix.hpp
}

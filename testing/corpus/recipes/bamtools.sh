# shellcheck shell=bash disable=SC2034,SC2154
# Debian's archive lacks a folder that the upstream build requires.
packages=cmake libraries=zlib patched=yes
build() {
    cmake -B build && make -C build BamTools_static
    cp build/src/libbamtools.a "$prefix/lib"
    mkdir -p "$prefix/include/bamtools"
    cp -r src/{api,shared} build/src/api "$prefix/include/bamtools"
}

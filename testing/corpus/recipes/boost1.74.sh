# shellcheck shell=bash disable=SC2034,SC2154
# Only the headers.
build() {
    mkdir -p "$prefix/include"
    cp -r libs/*/include/boost libs/numeric/*/include/boost "$prefix/include"
}

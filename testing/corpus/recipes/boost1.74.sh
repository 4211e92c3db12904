# shellcheck shell=bash disable=SC2034,SC2154
# Only the headers.
build() {
    mkdir -p "$prefix/include"
    # The makers' release has all headers in one folder. Debian's archive has a folder per library.
    set -- boost
    [ -d boost ] || set -- libs/*/include/boost libs/numeric/*/include/boost
    cp -r "$@" "$prefix/include"
}

# shellcheck shell=bash disable=SC2034,SC2154
build() { make libbz2.a && cp libbz2.a "$prefix/lib" && cp bzlib.h "$prefix/include"; }

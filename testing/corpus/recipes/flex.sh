# shellcheck shell=bash disable=SC2034,SC2154
# Only libfl.
build() { gcc -c src/libmain.c src/libyywrap.c && ar rcs "$prefix/lib/libfl.a" lib*.o; }

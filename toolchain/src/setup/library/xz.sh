# shellcheck shell=sh disable=SC2086
./configure $AUTOCONF_OPTIONS --disable-assembler --disable-clmul-crc --disable-nls
make -C src/liblzma install

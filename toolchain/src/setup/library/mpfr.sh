# shellcheck shell=sh disable=SC2086
./configure $AUTOCONF_OPTIONS --disable-float128 --disable-decimal-float
make install SUBDIRS=src

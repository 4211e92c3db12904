# shellcheck shell=sh disable=SC2086
# Debian's archive lacks parts of the manual.
echo 'all install:' >doc/Makefile.in
./configure $AUTOCONF_OPTIONS
make
make install

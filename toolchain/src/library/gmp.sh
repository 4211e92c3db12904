# shellcheck shell=sh disable=SC2086
# Debian's archive has no manual, and configure needs its Makefile.in.
mkdir -p doc
touch doc/Makefile.in
# 64-bit limbs, as on x86-64: the precision of mpf_t and some random numbers depend on them.
# Only assembly code needs m4.
[ "${MANYHANDS_CC_M32:-}" != 1 ] || export limb=longlong
M4=false ./configure $AUTOCONF_OPTIONS --disable-assembly --enable-cxx
make install SUBDIRS='mpn mpz mpq mpf printf scanf rand cxx'

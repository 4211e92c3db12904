# shellcheck shell=sh disable=SC2086
./configure $AUTOCONF_OPTIONS FFLAGS="$CFLAGS" FCFLAGS="$CFLAGS"
# Its Makefile lacks some of the dependencies between modules.
make -j1 install SUBDIRS=fortran
ar qLs "$DESTDIR$PREFIX/lib/libnetcdff.a" "$(gcc -print-file-name=libnetcdf.a)"

# shellcheck shell=sh
# Debian's archive has neither `configure` nor htscodecs. Plain `make` would need libcurl.
printf '#define HAVE_%s 1\n' LIBBZ2 LIBLZMA LZMA_H DRAND48 FSYNC GMTIME_R ATTRIBUTE_CONSTRUCTOR \
    EXTERNAL_LIBHTSCODECS >config.h
echo '#define _XOPEN_SOURCE 600' >>config.h
echo 'include htscodecs_external.mk' >htscodecs.mk
make libhts.a install-pkgconfig prefix="$PREFIX" CFLAGS="$CFLAGS -w" NONCONFIGURE_OBJS= \
    htslib_default_libs=
# Like the shared library of a distribution, `-lhts` also brings what it depends on.
for name in htscodecs z bz2 lzma; do ar qLs libhts.a "$(gcc -print-file-name="lib$name.a")"; done
cp libhts.a "$DESTDIR$PREFIX/lib"
cp htslib/*.h "$DESTDIR$PREFIX/include/htslib"
# Builds name these for a static htslib, although this one does not use them.
for name in crypto curl deflate; do ar rc "$DESTDIR$PREFIX/lib/lib$name.a"; done

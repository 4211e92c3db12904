# shellcheck shell=sh disable=SC2086
# The archive has no `configure`. The variants for SSE and AVX give the same bytes as plain C.
cd htscodecs || exit
printf '#define HAVE_%s 1\n' LIBBZ2 BUILTIN_PREFETCH >config.h
echo '#define HTSCODECS_VERSION_TEXT "1.6.1"' >version.h
rm ./*_sse4.c ./*_avx*.c ./*_neon.c
gcc $CFLAGS -w -I. -c ./*.c
rm config.h version.h
into=$DESTDIR$PREFIX
mkdir -p "$into/include/htscodecs" "$into/lib"
cp ./*.h "$into/include/htscodecs"
ar rcs "$into/lib/libhtscodecs.a" ./*.o

# shellcheck shell=sh disable=SC2086
cp make.inc.example make.inc
set -- -s BUILD_DEPRECATED=yes FFLAGS="$CFLAGS -frecursive" TIMER=INT_CPU_TIME
cd SRC || exit
# Unlike their real versions, these never set the largest norm, and may then find rank 0.
for file in cgeqp3rk.f zgeqp3rk.f; do
    sed 's/^ *KP1 = .*/&; MAXC2NRM = RWORK( KP1 )/' $file >edited && mv edited $file
done
make "$@" la_constants.o la_xisnan.o
# Most files take less time than the compiler's start, so they are compiled in batches.
make "$@" -n | sed -n 's/.* -O2 .* \([a-z0-9_]*\.f\)$/\1/p' |
    xargs -n 40 -P "$(getconf _NPROCESSORS_ONLN)" gfortran $CFLAGS -frecursive -c
make "$@"
into=$DESTDIR$PREFIX
mkdir -p "$into/include" "$into/lib/pkgconfig"

# The C interface has thousands of small files, which compile much faster together.
cd ../LAPACKE || exit
cp include/lapacke_mangling_with_flags.h.in include/lapacke_mangling.h
cp include/*.h "$into/include"
# These need XBLAS, or the generator of test matrices.
rm src/*rfsx[._]* src/*svxx[._]* src/*latms* src/*lagge* src/*laghe* src/*lagsy*
for group in c d il s z n; do awk 1 src/lapacke_"$group"*.c >"lapacke_$group.c"; done
awk 1 utils/*.c >lapacke_utils.c
gcc -Os -fno-lto -w -Iinclude -c lapacke_*.c
cd ..

# Like the shared libraries of a distribution, each name also brings what it depends on.
ar qLs liblapack.a LAPACKE/*.o "$(gcc -print-file-name=libblas.a)"
cp liblapack.a "$into/lib"
ln -s liblapack.a "$into/lib/liblapacke.a"
ln -s liblapack.a "$into/lib/libopenblas.a"
for name in lapack lapacke openblas; do
    printf 'Name: %s\nDescription: LAPACK with OpenBLAS\nVersion: 3.12.1\nLibs: -L%s -l%s\n' \
        "$name" "$PREFIX/lib" "$name" >"$into/lib/pkgconfig/$name.pc"
done

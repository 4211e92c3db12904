# shellcheck shell=sh
edit() { sed "$2" "$1" >edited && mv edited "$1"; }
# OpenBLAS knows WebAssembly only as Emscripten's, which it takes for Windows.
edit ctest.c 's/__EMSCRIPTEN__/__wasm__/; /^ARCH_WASM/ { n; d; }'
edit driver/others/memory.c '/^ *alloc_mmap,/d'
# Clang vectorises the portable kernels for 4 x 4 tiles, which beat the SIMD ones for 2 x 2.
edit param.h '/defined(WASM128_GENERIC)/,/^#endif/ {
    s/\([SD]GEMM_DEFAULT_UNROLL_[MN]\).*/\1 4/; s/\(DGEMM_DEFAULT_Q\).*/\1 256/
    s/\(DGEMM_DEFAULT_R\).*/\1 4096/; }'
for list in kernel/wasm/KERNEL*; do
    edit "$list" '/^[SD]..MM/ {
        s|gemmkernel_wasm128|../generic/gemmkernel_4x4|; s/2x2/4x4/; s/copy_2/copy_4/; }'
done
# It vectorises sums only if it may reorder them, as the native kernels do.
for name in asum dot gemv_t; do
    edit "kernel/riscv64/$name.c" 's/^[a-zA-Z]* CNAME/_Pragma("clang fp reassociate(on)") &/'
done
# The norm of two infinities is not a NaN.
for name in nrm2 znrm2; do
    edit "kernel/riscv64/$name.c" 's/ssq += ( \([a-z]*\)/ssq += \1 == scale ? 1 : ( \1/'
done
# The name that a program's own XERBLA gets must not end in a NUL.
for file in interface/*.c; do edit "$file" 's/sizeof *(ERROR_NAME)/& - 1/'; done
# The Makefiles take their defaults from such variables.
unset ARCH DEBUG DYNAMIC_ARCH INTERFACE64 LIBNAMESUFFIX SYMBOLSUFFIX USE_OPENMP
set -- -s TARGET=WASM128_GENERIC CROSS=1 BINARY=64 NOFORTRAN=1 NO_LAPACK=1 NO_SHARED=1 \
    USE_THREAD=0 NUM_THREADS=1 COMMON_OPT='-w -fno-wrapv -fstrict-aliasing'
make "$@" libs
make "$@" install
cd "$DESTDIR$PREFIX/lib" || exit
for name in blas cblas; do
    ln -s libopenblas.a "lib$name.a"
    ln -s openblas.pc "pkgconfig/$name.pc"
done
ln -s . ../include/openblas

# shellcheck shell=sh disable=SC2086
# Debian's archive has no manual, and configure needs its Makefile.in.
mkdir -p doc
touch doc/Makefile.in
# 64-bit limbs, as on x86-64: the precision of mpf_t and some random numbers depend on them.
if [ "${MANYHANDS_CC_M32:-}" = 1 ]; then
    export limb=longlong
else
    # Without assembly, GMP multiplies limbs in four parts, and finds carries by comparisons.
    cat - longlong.h >longlong.new <<'END'
#define umul_ppmm(high, low, a, b) do { \
    unsigned __int128 wide_product = (unsigned __int128)(UWtype)(a) * (UWtype)(b); \
    (high) = wide_product >> 64, (low) = wide_product; \
} while (0)
END
    mv longlong.new longlong.h
    while read -r name sign sum; do
        cat >mpn/generic/$name.c <<END
#include "gmp-impl.h"
typedef unsigned __int128 wide;
mp_limb_t mpn_$name(mp_ptr r, mp_srcptr a, mp_size_t size, mp_limb_t b) {
    mp_limb_t carry = 0;
    for (mp_size_t i = 0; i < size; i++) {
        wide sum = $sum $sign carry;
        r[i] = sum, carry = $sign(mp_limb_t)(sum >> 64);
    }
    return carry;
}
END
    done <<'END'
mul_1 + (wide)a[i] * b
addmul_1 + (wide)a[i] * b + r[i]
submul_1 - r[i] - (wide)a[i] * b
END
fi
# Only assembly code needs m4.
M4=false ./configure $AUTOCONF_OPTIONS --disable-assembly --enable-cxx
make install SUBDIRS='mpn mpz mpq mpf printf scanf rand cxx'

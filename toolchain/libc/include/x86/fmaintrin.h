/* Fused multiply-add with a single rounding, which SIMDe does not emulate. */
#ifndef _FMAINTRIN_H_INCLUDED
#define _FMAINTRIN_H_INCLUDED
#include <immintrin.h>

/* The rounding error of `sum`, which is a + b. */
X86 __m128d x86_sum_error(__m128d a, __m128d b, __m128d sum) {
    __m128d b_part = sum - a;
    return (a - (sum - b_part)) + (b - b_part);
}

/* a + b, with an odd last bit if it is inexact. Rounding that to fewer bits is then correct. */
X86 __m128d x86_sum_to_odd(__m128d a, __m128d b) {
    __m128d sum = a + b, error = x86_sum_error(a, b, sum);
    __v2di is_inexact = (__v2di)((error < 0) | (error > 0));
    __v2di truncated = (__v2di)sum + (((__v2di)error ^ (__v2di)sum) >> 63 & is_inexact);
    return (__m128d)(truncated | (is_inexact & 1));
}

/* The upper 26 bits of each number. */
X86 __m128d x86_upper_half(__m128d a) {
    __m128d scaled = a * 134217729.0;
    return scaled - (scaled - a);
}

/* Whether products of such numbers neither overflow nor lose bits to underflow. */
X86 __v2di x86_is_moderate(__m128d a) {
    __m128d size = (__m128d)wasm_f64x2_abs((v128_t)a);
    return (__v2di)((size < 1e120) & ((size > 1e-120) | (size == 0)));
}

/* The algorithm of Boldo and Melquiond (2008), with Dekker's exact product. */
X86 __m128d x86_fma_pd(__m128d a, __m128d b, __m128d c) {
#pragma clang fp reassociate(off)
    __m128d a_high = x86_upper_half(a), b_high = x86_upper_half(b), product = a * b;
    __m128d a_low = a - a_high, b_low = b - b_high, sum = product + c;
    __m128d rest = a_high * b_high - product + a_high * b_low + a_low * b_high + a_low * b_low;
    __v2di is_safe = x86_is_moderate(a) & x86_is_moderate(b) & (__v2di)((c < 1e240) & (c > -1e240));
    if (!wasm_i64x2_all_true((v128_t)is_safe)) {
        return _mm_setr_pd(__builtin_fma(a[0], b[0], c[0]), __builtin_fma(a[1], b[1], c[1]));
    }
    /* Subtracting +0 keeps the sign of a zero sum. */
    return sum - (0.0 - x86_sum_to_odd(x86_sum_error(product, c, sum), rest));
}

/* A product of floats is exact as a double. */
X86 __m128 x86_fma_low_ps(__m128 a, __m128 b, __m128 c) {
    return _mm_cvtpd_ps(x86_sum_to_odd(_mm_cvtps_pd(a) * _mm_cvtps_pd(b), _mm_cvtps_pd(c)));
}
X86 __m128 x86_fma_ps(__m128 a, __m128 b, __m128 c) {
    __m128 high = x86_fma_low_ps(_mm_movehl_ps(a, a), _mm_movehl_ps(b, b), _mm_movehl_ps(c, c));
    return _mm_movelh_ps(x86_fma_low_ps(a, b, c), high);
}

/* Defines both widths of an intrinsic. The factors 1 and -1 give the signs of the product, and of
 * the even and the odd lanes of `c`. */
#define X86_PACKED(name, type, d, sign, even, odd)                                                 \
    X86 __m128##d _mm_##name##_##type(__m128##d a, __m128##d b, __m128##d c) {                     \
        return x86_fma_##type(sign * a, b, X86_ALTERNATING_##type(even, odd) * c);                 \
    }                                                                                              \
    X86 __m256##d _mm256_##name##_##type(__m256##d a, __m256##d b, __m256##d c) {                  \
        return _mm256_setr_m128##d(                                                                \
            _mm_##name##_##type(X86_HALF(type, a, 0), X86_HALF(type, b, 0), X86_HALF(type, c, 0)), \
            _mm_##name##_##type(X86_HALF(type, a, 1), X86_HALF(type, b, 1), X86_HALF(type, c, 1)));\
    }
#define X86_ALTERNATING_ps(even, odd) _mm_setr_ps(even, odd, even, odd)
#define X86_ALTERNATING_pd(even, odd) _mm_setr_pd(even, odd)
#define X86_VECTORS(name, sign, even, odd)                                                         \
    X86_PACKED(name, ps, , sign, even, odd) X86_PACKED(name, pd, d, sign, even, odd)
#define X86_FUSED(name, sign, addend)                                                              \
    X86_VECTORS(name, sign, addend, addend)                                                        \
    X86 __m128 _mm_##name##_ss(__m128 a, __m128 b, __m128 c) {                                     \
        return _mm_move_ss(a, x86_fma_low_ps(sign * a, b, addend * c));                            \
    }                                                                                              \
    X86 __m128d _mm_##name##_sd(__m128d a, __m128d b, __m128d c) {                                 \
        return _mm_move_sd(a, _mm_##name##_pd(a, b, c));                                           \
    }
X86_FUSED(fmadd, 1, 1)
X86_FUSED(fmsub, 1, -1)
X86_FUSED(fnmadd, -1, 1)
X86_FUSED(fnmsub, -1, -1)
X86_VECTORS(fmaddsub, 1, -1, 1)
X86_VECTORS(fmsubadd, 1, 1, -1)
#endif

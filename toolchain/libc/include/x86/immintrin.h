/* AVX and AVX2, and all other x86 intrinsics that are emulated. */
#ifndef _IMMINTRIN_H_INCLUDED
#define _IMMINTRIN_H_INCLUDED
#include <bitintrin.h>
#include <smmintrin.h>
#include <manyhands-simde/x86/avx.h>

X86_VECTOR(__v4df, double, 32);
X86_VECTOR(__v8sf, float, 32);
X86_VECTOR(__v4di, long long, 32);
X86_VECTOR(__v8si, int, 32);
X86_VECTOR(__v16hi, short, 32);
X86_VECTOR(__v32qi, char, 32);
typedef __m256 __m256_u __attribute__((__aligned__(1)));
typedef __m256i __m256i_u __attribute__((__aligned__(1)));
typedef __m256d __m256d_u __attribute__((__aligned__(1)));

/* _MM_PERM_AAAA to _MM_PERM_DDDD. They belong to AVX-512, but also serve `_mm_shuffle_epi32`. */
#define X86_PERM1(start) start##A, start##B, start##C, start##D
#define X86_PERM2(s) X86_PERM1(s##A), X86_PERM1(s##B), X86_PERM1(s##C), X86_PERM1(s##D)
#define X86_PERM3(s) X86_PERM2(s##A), X86_PERM2(s##B), X86_PERM2(s##C), X86_PERM2(s##D)
typedef enum {
    X86_PERM3(_MM_PERM_A), X86_PERM3(_MM_PERM_B), X86_PERM3(_MM_PERM_C), X86_PERM3(_MM_PERM_D)
} _MM_PERM_ENUM;

#define _xgetbv(index) ((void)(index), MANYHANDS_XCR0)

#define X86_HALF(type, vector, index) _mm256_extractf128_##type(vector, index)

#undef _mm256_rcp_ps
#undef _mm256_rsqrt_ps
X86 __m256 _mm256_rcp_ps(__m256 a) {
    return _mm256_setr_m128(_mm_rcp_ps(X86_HALF(ps, a, 0)), _mm_rcp_ps(X86_HALF(ps, a, 1)));
}
X86 __m256 _mm256_rsqrt_ps(__m256 a) { return _mm256_rcp_ps(_mm256_sqrt_ps(a)); }

#define X86_EXTREME(name)                                                                          \
    X86 __m256d x86_mm256_##name(__m256d a, __m256d b) {                                           \
        return _mm256_setr_m128d(_mm_##name(X86_HALF(pd, a, 0), X86_HALF(pd, b, 0)),               \
                                 _mm_##name(X86_HALF(pd, a, 1), X86_HALF(pd, b, 1)));              \
    }
X86_EXTREME(min_pd)
X86_EXTREME(max_pd)

#define X86_WIDE_CONVERSIONS(name)                                                                 \
    X86 __m256i x86_mm256_##name##ps_epi32(__m256 a) {                                             \
        return _mm256_setr_m128i(_mm_##name##ps_epi32(X86_HALF(ps, a, 0)),                         \
                                 _mm_##name##ps_epi32(X86_HALF(ps, a, 1)));                        \
    }                                                                                              \
    X86 __m128i x86_mm256_##name##pd_epi32(__m256d a) {                                            \
        return _mm_unpacklo_epi64(_mm_##name##pd_epi32(X86_HALF(pd, a, 0)),                        \
                                  _mm_##name##pd_epi32(X86_HALF(pd, a, 1)));                       \
    }
X86_WIDE_CONVERSIONS(cvt)
X86_WIDE_CONVERSIONS(cvtt)

X86 __m256 x86_mm256_dp_ps(__m256 a, __m256 b, int mask) {
    return _mm256_setr_m128(x86_mm_dp_ps(X86_HALF(ps, a, 0), X86_HALF(ps, b, 0), mask),
                            x86_mm_dp_ps(X86_HALF(ps, a, 1), X86_HALF(ps, b, 1), mask));
}
X86 __m128 x86_mm_cmp_ss(__m128 a, __m128 b, int predicate) {
    return _mm_move_ss(a, _mm_cmp_ps(a, b, predicate));
}
X86 __m128d x86_mm_cmp_sd(__m128d a, __m128d b, int predicate) {
    return _mm_move_sd(a, _mm_cmp_pd(a, b, predicate));
}
X86 int x86_mm256_testnzc_si256(__m256i a, __m256i b) {
    return !_mm256_testz_si256(a, b) && !_mm256_testc_si256(a, b);
}

#include <manyhands-simde/x86/avx2.h>

X86_SHIFTS(mm256, __m256i)

#undef _mm256_dp_ps
#undef _mm256_extract_epi8
#undef _mm256_extract_epi16
#define _mm256_dp_ps x86_mm256_dp_ps
X86 int _mm256_extract_epi8(__m256i a, int index) { return ((__v32qi)a)[index & 31] & 0xff; }
X86 int _mm256_extract_epi16(__m256i a, int index) { return ((__v16hi)a)[index & 15] & 0xffff; }

#include <fmaintrin.h>
#endif

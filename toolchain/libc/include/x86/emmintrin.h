/* SSE2. */
#ifndef _EMMINTRIN_H_INCLUDED
#define _EMMINTRIN_H_INCLUDED
#include <xmmintrin.h>
#include <manyhands-simde/x86/sse2.h>

X86_VECTOR(__v2df, double, 16);
X86_VECTOR(__v2di, long long, 16);
X86_VECTOR(__v2du, unsigned long long, 16);
X86_VECTOR(__v4si, int, 16);
X86_VECTOR(__v4su, unsigned, 16);
X86_VECTOR(__v8hi, short, 16);
X86_VECTOR(__v8hu, unsigned short, 16);
X86_VECTOR(__v16qi, char, 16);
X86_VECTOR(__v16qs, signed char, 16);
X86_VECTOR(__v16qu, unsigned char, 16);
typedef __m128i __m128i_u __attribute__((__aligned__(1)));
typedef __m128d __m128d_u __attribute__((__aligned__(1)));

#undef _mm_stream_si64
X86 void _mm_stream_si64(long long *to, long long a) { *to = a; }

X86_SHIFTS(mm, __m128i)
X86_NEGATIONS(__m128d, d)

/* These return the second operand if either is NaN or both are zero. */
X86 __m128d x86_mm_min_pd(__m128d a, __m128d b) {
    return (__m128d)wasm_f64x2_pmin((v128_t)b, (v128_t)a);
}
X86 __m128d x86_mm_max_pd(__m128d a, __m128d b) {
    return (__m128d)wasm_f64x2_pmax((v128_t)b, (v128_t)a);
}
X86 __m128d x86_mm_min_sd(__m128d a, __m128d b) { return _mm_move_sd(a, _mm_min_pd(a, b)); }
X86 __m128d x86_mm_max_sd(__m128d a, __m128d b) { return _mm_move_sd(a, _mm_max_pd(a, b)); }

X86_CONVERSIONS(cvt, __builtin_rint, __m128d, d)
X86_CONVERSIONS(cvtt, , __m128d, d)
X86 __m128i x86_mm_cvtpd_epi32(__m128d a) { return _mm_movpi64_epi64(_mm_cvtpd_pi32(a)); }
X86 __m128i x86_mm_cvttpd_epi32(__m128d a) { return _mm_movpi64_epi64(_mm_cvttpd_pi32(a)); }
X86 __m128i x86_mm_cvttps_epi32(__m128 a) {
    v128_t fits = (v128_t)(a < 2147483648.0f), saturated = wasm_i32x4_trunc_sat_f32x4((v128_t)a);
    return (__m128i)wasm_v128_bitselect(saturated, wasm_i32x4_splat(INT32_MIN), fits);
}
X86 __m128i x86_mm_cvtps_epi32(__m128 a) {
    return _mm_cvttps_epi32((__m128)wasm_f32x4_nearest((v128_t)a));
}
#endif

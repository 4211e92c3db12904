/* SSE. */
#ifndef _XMMINTRIN_H_INCLUDED
#define _XMMINTRIN_H_INCLUDED
#include <mm_malloc.h>
#include <mmintrin.h>
#include <manyhands-simde/x86/sse.h>

#include "mxcsr.h"

X86_VECTOR(__v4sf, float, 16);
typedef __m128 __m128_u __attribute__((__aligned__(1)));

#define _MM_ROUND_NEAREST 0
#define _MM_ROUND_DOWN 0x2000
#define _MM_ROUND_UP 0x4000
#define _MM_ROUND_TOWARD_ZERO 0x6000

#undef _mm_getcsr
#undef _mm_setcsr
#undef _MM_GET_ROUNDING_MODE
#undef _MM_SET_ROUNDING_MODE
#undef _MM_GET_FLUSH_ZERO_MODE
#undef _MM_SET_FLUSH_ZERO_MODE
X86 unsigned _mm_getcsr(void) { return manyhands_get_mxcsr(); }
X86 void _mm_setcsr(unsigned value) { manyhands_set_mxcsr(value); }
#define X86_SET_FIELD(mask, value) _mm_setcsr((_mm_getcsr() & ~(mask)) | (value))
#define _MM_GET_EXCEPTION_STATE() manyhands_test_flags(_MM_EXCEPT_MASK)
#define _MM_SET_EXCEPTION_STATE(flags) X86_SET_FIELD(_MM_EXCEPT_MASK, flags)
#define _MM_GET_EXCEPTION_MASK() (_mm_getcsr() & _MM_MASK_MASK)
#define _MM_SET_EXCEPTION_MASK(mask) X86_SET_FIELD(_MM_MASK_MASK, mask)
#define _MM_GET_ROUNDING_MODE() (_mm_getcsr() & _MM_ROUND_MASK)
#define _MM_SET_ROUNDING_MODE(mode) X86_SET_FIELD(_MM_ROUND_MASK, mode)
#define _MM_GET_FLUSH_ZERO_MODE() (_mm_getcsr() & _MM_FLUSH_ZERO_MASK)
#define _MM_SET_FLUSH_ZERO_MODE(mode) X86_SET_FIELD(_MM_FLUSH_ZERO_MASK, mode)

/* Exact here. x86 approximates, with different results on Intel and AMD. */
#undef _mm_rcp_ps
#undef _mm_rcp_ss
#undef _mm_rsqrt_ps
#undef _mm_rsqrt_ss
X86 __m128 _mm_rcp_ps(__m128 a) {
    static char is_reported;
    if (!is_reported) is_reported = 1, manyhands_report_reciprocal();
    return 1 / a;
}
X86 __m128 _mm_rsqrt_ps(__m128 a) { return _mm_rcp_ps(_mm_sqrt_ps(a)); }
X86 __m128 _mm_rcp_ss(__m128 a) { return _mm_move_ss(a, _mm_rcp_ps(a)); }
X86 __m128 _mm_rsqrt_ss(__m128 a) { return _mm_move_ss(a, _mm_rsqrt_ps(a)); }

#define _mm_cvtsi64x_si64 _mm_cvtsi64_m64
#define _mm_set_pi64x _mm_cvtsi64_m64
#define _mm_cvtsi64_si64x _mm_cvtm64_si64
#define _mm_cvtss_si64x _mm_cvtss_si64
#define _mm_cvttss_si64x _mm_cvttss_si64
#define _mm_cvtsi64x_ss _mm_cvtsi64_ss

/* Defines a negated comparison, which is true for NaNs, in its packed and its scalar form. */
#define X86_NEGATED(name, operator, vector, type)                                                  \
    X86 vector x86_mm_cmp##name##_p##type(vector a, vector b) { return (vector) ~(a operator b); } \
    X86 vector x86_mm_cmp##name##_s##type(vector a, vector b) {                                    \
        return _mm_move_s##type(a, x86_mm_cmp##name##_p##type(a, b));                              \
    }
#define X86_NEGATIONS(...)                                                                         \
    X86_NEGATED(nlt, <, __VA_ARGS__) X86_NEGATED(nle, <=, __VA_ARGS__)                             \
    X86_NEGATED(ngt, >, __VA_ARGS__) X86_NEGATED(nge, >=, __VA_ARGS__)
X86_NEGATIONS(__m128, s)

/* A value that does not fit converts to the minimum. */
X86 int x86_int32(double a) { return a < 2147483648.0 && a > -2147483649.0 ? (int)a : INT32_MIN; }
X86 long long x86_int64(double a) {
    return __builtin_fabs(a) < 9223372036854775808.0 ? (long long)a : INT64_MIN;
}

/* Defines the conversions that return a scalar or an MMX vector. `round` may be empty. */
#define X86_CONVERSIONS(name, round, vector, type)                                                 \
    X86 int x86_mm_##name##s##type##_si32(vector a) { return x86_int32(round(a[0])); }             \
    X86 long long x86_mm_##name##s##type##_si64(vector a) { return x86_int64(round(a[0])); }       \
    X86 __m64 x86_mm_##name##p##type##_pi32(vector a) {                                            \
        return _mm_setr_pi32(x86_int32(round(a[0])), x86_int32(round(a[1])));                      \
    }
X86_CONVERSIONS(cvt, __builtin_rint, __m128, s)
X86_CONVERSIONS(cvtt, , __m128, s)
#define x86_mm_cvt_ps2pi x86_mm_cvtps_pi32
#define x86_mm_cvtt_ps2pi x86_mm_cvttps_pi32
X86 __m64 x86_mm_cvtps_pi16(__m128 a) {
    return _mm_packs_pi32(x86_mm_cvtps_pi32(a), x86_mm_cvtps_pi32(_mm_movehl_ps(a, a)));
}
X86 __m64 x86_mm_cvtps_pi8(__m128 a) {
    return _mm_packs_pi16(x86_mm_cvtps_pi16(a), _mm_setzero_si64());
}

X86 int x86_mm_extract_pi16(__m64 a, int index) {
    return (unsigned short)(_mm_cvtm64_si64(a) >> 16 * (index & 3));
}
#endif

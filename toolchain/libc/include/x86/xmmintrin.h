/* SSE intrinsics on WebAssembly SIMD. */
#ifndef _XMMINTRIN_H_INCLUDED
#define _XMMINTRIN_H_INCLUDED
#include <mm_malloc.h>

#include "mxcsr.h"
#include "vectors.h"

#define _MM_SHUFFLE(d, c, b, a) (((d) << 6) | ((c) << 4) | ((b) << 2) | (a))
#define _MM_HINT_T0 3
#define _MM_HINT_T1 2
#define _MM_HINT_T2 1
#define _MM_HINT_NTA 0
#define _mm_prefetch(address, hint) ((void)(address), (void)(hint))
X86 void _mm_sfence(void) {}
X86 void _mm_pause(void) {}

X86 __m128 _mm_set_ps(float d, float c, float b, float a) { return (__m128){a, b, c, d}; }
X86 __m128 _mm_setr_ps(float a, float b, float c, float d) { return (__m128){a, b, c, d}; }
X86 __m128 _mm_set1_ps(float a) { return (__m128){a, a, a, a}; }
X86 __m128 _mm_set_ps1(float a) { return _mm_set1_ps(a); }
X86 __m128 _mm_set_ss(float a) { return (__m128){a, 0, 0, 0}; }
X86 __m128 _mm_setzero_ps(void) { return (__m128){0, 0, 0, 0}; }
X86 __m128 _mm_undefined_ps(void) { return _mm_setzero_ps(); }

X86 __m128 _mm_loadu_ps(const float *from) { return (__m128)wasm_v128_load(from); }
X86 __m128 _mm_load_ps(const float *from) { return *(const __m128 *)from; }
X86 __m128 _mm_load1_ps(const float *from) { return _mm_set1_ps(*from); }
X86 __m128 _mm_load_ps1(const float *from) { return _mm_set1_ps(*from); }
X86 __m128 _mm_load_ss(const float *from) { return _mm_set_ss(*from); }
X86 __m128 _mm_loadr_ps(const float *from) {
    return _mm_set_ps(from[0], from[1], from[2], from[3]);
}
X86 __m128 _mm_loadl_pi(__m128 a, const __m64 *from) {
    const float *half = (const float *)from;
    return (__m128){half[0], half[1], a[2], a[3]};
}
X86 __m128 _mm_loadh_pi(__m128 a, const __m64 *from) {
    const float *half = (const float *)from;
    return (__m128){a[0], a[1], half[0], half[1]};
}
X86 void _mm_storeu_ps(float *to, __m128 a) { wasm_v128_store(to, X86_WASM(a)); }
X86 void _mm_store_ps(float *to, __m128 a) { *(__m128 *)to = a; }
X86 void _mm_stream_ps(float *to, __m128 a) { *(__m128 *)to = a; }
X86 void _mm_store_ss(float *to, __m128 a) { *to = a[0]; }
X86 void _mm_store1_ps(float *to, __m128 a) { _mm_store_ps(to, _mm_set1_ps(a[0])); }
X86 void _mm_store_ps1(float *to, __m128 a) { _mm_store1_ps(to, a); }
X86 void _mm_storer_ps(float *to, __m128 a) { _mm_store_ps(to, (__m128){a[3], a[2], a[1], a[0]}); }
X86 void _mm_storel_pi(__m64 *to, __m128 a) { *to = (__m64){((__m128i)a)[0]}; }
X86 void _mm_storeh_pi(__m64 *to, __m128 a) { *to = (__m64){((__m128i)a)[1]}; }

X86_TWO(_mm_add_ps, __m128, __m128, a + b)
X86_TWO(_mm_sub_ps, __m128, __m128, a - b)
X86_TWO(_mm_mul_ps, __m128, __m128, a *b)
X86_TWO(_mm_div_ps, __m128, __m128, a / b)
/* As on x86, these return the second operand if either is NaN or both are zero. */
X86_TWO(_mm_min_ps, __m128, __m128, wasm_f32x4_pmin(X86_WASM(b), X86_WASM(a)))
X86_TWO(_mm_max_ps, __m128, __m128, wasm_f32x4_pmax(X86_WASM(b), X86_WASM(a)))
X86_ONE(_mm_sqrt_ps, __m128, __m128, wasm_f32x4_sqrt(X86_WASM(a)))
/* Exact here. x86 approximates, with different results on Intel and AMD. */
X86 __m128 _mm_rcp_ps(__m128 a) {
    static char is_reported;
    if (!is_reported) is_reported = 1, manyhands_report_reciprocal();
    return _mm_set1_ps(1) / a;
}
X86 __m128 _mm_rsqrt_ps(__m128 a) { return _mm_rcp_ps(_mm_sqrt_ps(a)); }
X86_FIRST(_mm_add_ss, __m128, _mm_add_ps)
X86_FIRST(_mm_sub_ss, __m128, _mm_sub_ps)
X86_FIRST(_mm_mul_ss, __m128, _mm_mul_ps)
X86_FIRST(_mm_div_ss, __m128, _mm_div_ps)
X86_FIRST(_mm_min_ss, __m128, _mm_min_ps)
X86_FIRST(_mm_max_ss, __m128, _mm_max_ps)
#define X86_FIRST_OF_ONE(name, packed)                                                             \
    X86 __m128 name(__m128 a) {                                                                    \
        a[0] = packed(a)[0];                                                                       \
        return a;                                                                                  \
    }
X86_FIRST_OF_ONE(_mm_sqrt_ss, _mm_sqrt_ps)
X86_FIRST_OF_ONE(_mm_rcp_ss, _mm_rcp_ps)
X86_FIRST_OF_ONE(_mm_rsqrt_ss, _mm_rsqrt_ps)

X86_TWO(_mm_and_ps, __m128, x86_i32, a &b)
X86_TWO(_mm_andnot_ps, __m128, x86_i32, ~a & b)
X86_TWO(_mm_or_ps, __m128, x86_i32, a | b)
X86_TWO(_mm_xor_ps, __m128, x86_i32, a ^ b)

/* Defines a comparison in three forms: packed, scalar, and scalar with an integer result. */
#define X86_COMPARE(name, expression)                                                              \
    X86_TWO(_mm_cmp##name##_ps, __m128, __m128, expression)                                        \
    X86_FIRST(_mm_cmp##name##_ss, __m128, _mm_cmp##name##_ps)
X86_COMPARE(eq, a == b)
X86_COMPARE(lt, a < b)
X86_COMPARE(le, a <= b)
X86_COMPARE(gt, a > b)
X86_COMPARE(ge, a >= b)
X86_COMPARE(neq, a != b)
X86_COMPARE(nlt, ~(a < b))
X86_COMPARE(nle, ~(a <= b))
X86_COMPARE(ngt, ~(a > b))
X86_COMPARE(nge, ~(a >= b))
X86_COMPARE(ord, (a == a) & (b == b))
X86_COMPARE(unord, (a != a) | (b != b))
#define X86_IS(name, operation)                                                                    \
    X86 int _mm_comi##name##_ss(__m128 a, __m128 b) { return a[0] operation b[0]; }                \
    X86 int _mm_ucomi##name##_ss(__m128 a, __m128 b) { return a[0] operation b[0]; }
X86_IS(eq, ==)
X86_IS(lt, <)
X86_IS(le, <=)
X86_IS(gt, >)
X86_IS(ge, >=)
X86_IS(neq, !=)

#define _mm_shuffle_ps(a, b, imm)                                                                  \
    ((__m128)__builtin_shufflevector((__m128)(a), (__m128)(b), (imm) & 3, ((imm) >> 2) & 3,        \
                                     (((imm) >> 4) & 3) + 4, (((imm) >> 6) & 3) + 4))
X86 __m128 _mm_unpacklo_ps(__m128 a, __m128 b) { return (__m128){a[0], b[0], a[1], b[1]}; }
X86 __m128 _mm_unpackhi_ps(__m128 a, __m128 b) { return (__m128){a[2], b[2], a[3], b[3]}; }
X86 __m128 _mm_movehl_ps(__m128 a, __m128 b) { return (__m128){b[2], b[3], a[2], a[3]}; }
X86 __m128 _mm_movelh_ps(__m128 a, __m128 b) { return (__m128){a[0], a[1], b[0], b[1]}; }
X86 __m128 _mm_move_ss(__m128 a, __m128 b) { return (__m128){b[0], a[1], a[2], a[3]}; }
X86 int _mm_movemask_ps(__m128 a) { return (int)wasm_i32x4_bitmask(X86_WASM(a)); }
#define _MM_TRANSPOSE4_PS(a, b, c, d)                                                              \
    do {                                                                                           \
        __m128 ab_ = _mm_unpacklo_ps(a, b), cd_ = _mm_unpacklo_ps(c, d);                           \
        __m128 AB_ = _mm_unpackhi_ps(a, b), CD_ = _mm_unpackhi_ps(c, d);                           \
        (a) = _mm_movelh_ps(ab_, cd_);                                                             \
        (b) = _mm_movehl_ps(cd_, ab_);                                                             \
        (c) = _mm_movelh_ps(AB_, CD_);                                                             \
        (d) = _mm_movehl_ps(CD_, AB_);                                                             \
    } while (0)

/* As on x86, values outside the range of `int` convert to INT_MIN. */
X86 int x86_whole(double a) {
    return a < 2147483648.0 && a >= -2147483648.0 ? (int)a : (int)0x80000000;
}
X86 float _mm_cvtss_f32(__m128 a) { return a[0]; }
X86 int _mm_cvttss_si32(__m128 a) { return x86_whole(a[0]); }
X86 int _mm_cvtss_si32(__m128 a) { return x86_whole(__builtin_rintf(a[0])); }
X86 __m128 _mm_cvtsi32_ss(__m128 a, int b) { return (__m128){(float)b, a[1], a[2], a[3]}; }
#define _mm_cvt_ss2si _mm_cvtss_si32
#define _mm_cvtt_ss2si _mm_cvttss_si32
#define _mm_cvt_si2ss _mm_cvtsi32_ss
#endif

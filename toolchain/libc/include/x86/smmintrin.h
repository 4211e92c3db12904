/* SSE4.1 intrinsics: blends, integer widening and rounding. */
#ifndef _SMMINTRIN_H_INCLUDED
#define _SMMINTRIN_H_INCLUDED
#include <popcntintrin.h>
#include <tmmintrin.h>

#define X86_CHOOSE(name, vector, lane)                                                             \
    X86 vector name(vector a, vector b, vector by) {                                               \
        return (vector)wasm_v128_bitselect(X86_WASM(b), X86_WASM(a), X86_WASM((lane)by < 0));      \
    }
X86_CHOOSE(_mm_blendv_epi8, __m128i, x86_i8)
X86_CHOOSE(_mm_blendv_ps, __m128, x86_i32)
X86_CHOOSE(_mm_blendv_pd, __m128d, __m128i)
#define X86_BIT(imm, lane, lanes) ((lane) + (((imm) >> (lane)) & 1) * (lanes))
#define _mm_blend_epi16(a, b, imm)                                                                 \
    ((__m128i)__builtin_shufflevector(                                                             \
        (x86_i16)(a), (x86_i16)(b), X86_BIT(imm, 0, 8), X86_BIT(imm, 1, 8), X86_BIT(imm, 2, 8),    \
        X86_BIT(imm, 3, 8), X86_BIT(imm, 4, 8), X86_BIT(imm, 5, 8), X86_BIT(imm, 6, 8),            \
        X86_BIT(imm, 7, 8)))
#define _mm_blend_ps(a, b, imm)                                                                    \
    ((__m128)__builtin_shufflevector((__m128)(a), (__m128)(b), X86_BIT(imm, 0, 4),                 \
                                     X86_BIT(imm, 1, 4), X86_BIT(imm, 2, 4), X86_BIT(imm, 3, 4)))
#define _mm_blend_pd(a, b, imm)                                                                    \
    ((__m128d)__builtin_shufflevector((__m128d)(a), (__m128d)(b), X86_BIT(imm, 0, 2),              \
                                      X86_BIT(imm, 1, 2)))

X86_BY_WASM(_mm_min_epi8, wasm_i8x16_min)
X86_BY_WASM(_mm_max_epi8, wasm_i8x16_max)
X86_BY_WASM(_mm_min_epu16, wasm_u16x8_min)
X86_BY_WASM(_mm_max_epu16, wasm_u16x8_max)
X86_BY_WASM(_mm_min_epi32, wasm_i32x4_min)
X86_BY_WASM(_mm_max_epi32, wasm_i32x4_max)
X86_BY_WASM(_mm_min_epu32, wasm_u32x4_min)
X86_BY_WASM(_mm_max_epu32, wasm_u32x4_max)
X86_BY_WASM(_mm_packus_epi32, wasm_u16x8_narrow_i32x4)
X86_TWO(_mm_mullo_epi32, __m128i, x86_u32, a *b)
X86_TWO(_mm_cmpeq_epi64, __m128i, __m128i, a == b)
X86 __m128i _mm_mul_epi32(__m128i a, __m128i b) {
    x86_i32 one = (x86_i32)a, other = (x86_i32)b;
    return (__m128i){(long long)one[0] * other[0], (long long)one[2] * other[2]};
}

#define X86_WIDER(name, instruction) X86_ONE(name, __m128i, __m128i, instruction)
X86_WIDER(_mm_cvtepi8_epi16, wasm_i16x8_extend_low_i8x16(X86_WASM(a)))
X86_WIDER(_mm_cvtepu8_epi16, wasm_u16x8_extend_low_u8x16(X86_WASM(a)))
X86_WIDER(_mm_cvtepi16_epi32, wasm_i32x4_extend_low_i16x8(X86_WASM(a)))
X86_WIDER(_mm_cvtepu16_epi32, wasm_u32x4_extend_low_u16x8(X86_WASM(a)))
X86_WIDER(_mm_cvtepi32_epi64, wasm_i64x2_extend_low_i32x4(X86_WASM(a)))
X86_WIDER(_mm_cvtepu32_epi64, wasm_u64x2_extend_low_u32x4(X86_WASM(a)))
X86_WIDER(_mm_cvtepi8_epi32, _mm_cvtepi16_epi32(_mm_cvtepi8_epi16(a)))
X86_WIDER(_mm_cvtepu8_epi32, _mm_cvtepu16_epi32(_mm_cvtepu8_epi16(a)))
X86_WIDER(_mm_cvtepi16_epi64, _mm_cvtepi32_epi64(_mm_cvtepi16_epi32(a)))
X86_WIDER(_mm_cvtepu16_epi64, _mm_cvtepu32_epi64(_mm_cvtepu16_epi32(a)))

#define _mm_extract_epi8(a, lane) ((int)((x86_u8)(a))[(lane) & 15])
#define _mm_extract_epi32(a, lane) (((x86_i32)(a))[(lane) & 3])
#define _mm_extract_epi64(a, lane) (((__m128i)(a))[(lane) & 1])
#define _mm_extract_ps(a, lane) (((x86_i32)(a))[(lane) & 3])
X86 __m128i x86_with_8(x86_i8 a, int b, int lane) {
    return a[lane & 15] = (signed char)b, (__m128i)a;
}
X86 __m128i x86_with_32(x86_i32 a, int b, int lane) { return a[lane & 3] = b, (__m128i)a; }
X86 __m128i x86_with_64(__m128i a, long long b, int lane) { return a[lane & 1] = b, a; }
#define _mm_insert_epi8(a, b, lane) x86_with_8((x86_i8)(a), b, lane)
#define _mm_insert_epi32(a, b, lane) x86_with_32((x86_i32)(a), b, lane)
#define _mm_insert_epi64(a, b, lane) x86_with_64(a, b, lane)

X86 int _mm_testz_si128(__m128i a, __m128i b) { return !wasm_v128_any_true(X86_WASM(a & b)); }
X86 int _mm_testc_si128(__m128i a, __m128i b) { return !wasm_v128_any_true(X86_WASM(~a & b)); }
X86 int _mm_test_all_zeros(__m128i a, __m128i mask) { return _mm_testz_si128(a, mask); }
X86 int _mm_test_all_ones(__m128i a) { return !wasm_v128_any_true(X86_WASM(~a)); }
X86 __m128i _mm_stream_load_si128(const __m128i *from) { return *from; }

X86_ONE(_mm_floor_ps, __m128, __m128, wasm_f32x4_floor(X86_WASM(a)))
X86_ONE(_mm_ceil_ps, __m128, __m128, wasm_f32x4_ceil(X86_WASM(a)))
X86_ONE(_mm_floor_pd, __m128d, __m128d, wasm_f64x2_floor(X86_WASM(a)))
X86_ONE(_mm_ceil_pd, __m128d, __m128d, wasm_f64x2_ceil(X86_WASM(a)))
#define _MM_FROUND_TO_NEAREST_INT 0
#define _MM_FROUND_TO_NEG_INF 1
#define _MM_FROUND_TO_POS_INF 2
#define _MM_FROUND_TO_ZERO 3
#define _MM_FROUND_CUR_DIRECTION 4
#define _MM_FROUND_NO_EXC 8
#define X86_ROUND(name, vector, lanes)                                                             \
    X86 vector name(vector a, int imm) {                                                           \
        switch (imm & 7) {                                                                         \
        case _MM_FROUND_TO_NEG_INF: return (vector)wasm_##lanes##_floor(X86_WASM(a));              \
        case _MM_FROUND_TO_POS_INF: return (vector)wasm_##lanes##_ceil(X86_WASM(a));               \
        case _MM_FROUND_TO_ZERO: return (vector)wasm_##lanes##_trunc(X86_WASM(a));                 \
        default: return (vector)wasm_##lanes##_nearest(X86_WASM(a));                               \
        }                                                                                          \
    }
X86_ROUND(_mm_round_ps, __m128, f32x4)
X86_ROUND(_mm_round_pd, __m128d, f64x2)

X86 __m128 _mm_round_ss(__m128 a, __m128 b, int imm) { return a[0] = _mm_round_ps(b, imm)[0], a; }
X86 __m128d _mm_round_sd(__m128d a, __m128d b, int imm) {
    return a[0] = _mm_round_pd(b, imm)[0], a;
}
#define _mm_floor_ss(a, b) _mm_round_ss(a, b, _MM_FROUND_TO_NEG_INF)
#define _mm_floor_sd(a, b) _mm_round_sd(a, b, _MM_FROUND_TO_NEG_INF)
#define _mm_ceil_ss(a, b) _mm_round_ss(a, b, _MM_FROUND_TO_POS_INF)
#define _mm_ceil_sd(a, b) _mm_round_sd(a, b, _MM_FROUND_TO_POS_INF)

X86_ONE(_mm_cvtepi8_epi64, __m128i, x86_i8, ((__m128i){a[0], a[1]}))
X86_ONE(_mm_cvtepu8_epi64, __m128i, x86_u8, ((__m128i){a[0], a[1]}))
X86 int _mm_testnzc_si128(__m128i a, __m128i b) {
    return !_mm_testz_si128(a, b) && !_mm_testc_si128(a, b);
}
#define _mm_test_mix_ones_zeros _mm_testnzc_si128

X86 __m128i _mm_minpos_epu16(__m128i vector) {
    x86_u16 a = (x86_u16)vector, result = {0};
    int least = 0, lane;
    for (lane = 1; lane < 8; lane++) least = a[lane] < a[least] ? lane : least;
    result[0] = a[least], result[1] = (unsigned short)least;
    return (__m128i)result;
}

/* The upper half of `mask` selects the products, and the lower the lanes that get their sum. */
X86 __m128 _mm_dp_ps(__m128 a, __m128 b, int mask) {
    x86_i32 bits = {1, 2, 4, 8};
    __m128 terms = (__m128)((x86_i32)(a * b) & ((bits & (mask >> 4)) != 0));
    __m128 sum = _mm_set1_ps((terms[0] + terms[1]) + (terms[2] + terms[3]));
    return (__m128)((x86_i32)sum & ((bits & mask) != 0));
}
X86 __m128d _mm_dp_pd(__m128d a, __m128d b, int mask) {
    __m128d terms = a * b;
    double sum = (mask & 0x10 ? terms[0] : 0) + (mask & 0x20 ? terms[1] : 0);
    return _mm_set_pd(mask & 2 ? sum : 0, mask & 1 ? sum : 0);
}

X86 __m128 _mm_insert_ps(__m128 a, __m128 b, int imm) {
    x86_i32 bits = {1, 2, 4, 8};
    a[(imm >> 4) & 3] = b[(imm >> 6) & 3];
    return (__m128)((x86_i32)a & ((bits & imm) == 0));
}
#endif

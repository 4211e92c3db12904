/* SSE2 intrinsics on WebAssembly SIMD. */
#ifndef _EMMINTRIN_H_INCLUDED
#define _EMMINTRIN_H_INCLUDED
#include <xmmintrin.h>

X86 void _mm_lfence(void) {}
X86 void _mm_mfence(void) {}
X86 void _mm_clflush(const void *address) { (void)address; }

X86 __m128i _mm_setzero_si128(void) { return (__m128i){0, 0}; }
X86 __m128i _mm_undefined_si128(void) { return _mm_setzero_si128(); }
X86 __m128i _mm_loadu_si128(const __m128i *from) { return (__m128i)wasm_v128_load(from); }
X86 __m128i _mm_load_si128(const __m128i *from) { return *from; }
X86 void _mm_storeu_si128(__m128i *to, __m128i a) { wasm_v128_store(to, X86_WASM(a)); }
X86 void _mm_store_si128(__m128i *to, __m128i a) { *to = a; }
X86 void _mm_stream_si128(__m128i *to, __m128i a) { *to = a; }
X86 void _mm_stream_si32(int *to, int a) { *to = a; }
X86 __m128i _mm_loadl_epi64(const __m128i *from) { return (__m128i)wasm_v128_load64_zero(from); }
X86 void _mm_storel_epi64(__m128i *to, __m128i a) { wasm_v128_store64_lane(to, X86_WASM(a), 0); }
X86 __m128i _mm_loadu_si64(const void *from) { return (__m128i)wasm_v128_load64_zero(from); }
X86 __m128i _mm_loadu_si32(const void *from) { return (__m128i)wasm_v128_load32_zero(from); }
X86 void _mm_storeu_si64(void *to, __m128i a) { wasm_v128_store64_lane(to, X86_WASM(a), 0); }
X86 void _mm_storeu_si32(void *to, __m128i a) { wasm_v128_store32_lane(to, X86_WASM(a), 0); }

X86 __m128i _mm_set_epi64x(long long b, long long a) { return (__m128i){a, b}; }
X86 __m128i _mm_set1_epi64x(long long a) { return (__m128i){a, a}; }
X86 __m128i _mm_set_epi32(int d, int c, int b, int a) { return (__m128i)(x86_i32){a, b, c, d}; }
X86 __m128i _mm_setr_epi32(int a, int b, int c, int d) { return (__m128i)(x86_i32){a, b, c, d}; }
X86 __m128i _mm_set_epi16(short h, short g, short f, short e, short d, short c, short b, short a) {
    return (__m128i)(x86_i16){a, b, c, d, e, f, g, h};
}
X86 __m128i _mm_setr_epi16(short a, short b, short c, short d, short e, short f, short g, short h) {
    return (__m128i)(x86_i16){a, b, c, d, e, f, g, h};
}
X86 __m128i _mm_setr_epi8(char a, char b, char c, char d, char e, char f, char g, char h, char i,
                          char j, char k, char l, char m, char n, char o, char p) {
    return (__m128i)wasm_i8x16_make(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p);
}
X86 __m128i _mm_set_epi8(char p, char o, char n, char m, char l, char k, char j, char i, char h,
                         char g, char f, char e, char d, char c, char b, char a) {
    return _mm_setr_epi8(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p);
}
X86 __m128i _mm_set1_epi32(int a) { return (__m128i)wasm_i32x4_splat(a); }
X86 __m128i _mm_set1_epi16(short a) { return (__m128i)wasm_i16x8_splat(a); }
X86 __m128i _mm_set1_epi8(char a) { return (__m128i)wasm_i8x16_splat(a); }

X86_TWO(_mm_and_si128, __m128i, __m128i, a &b)
X86_TWO(_mm_andnot_si128, __m128i, __m128i, ~a & b)
X86_TWO(_mm_or_si128, __m128i, __m128i, a | b)
X86_TWO(_mm_xor_si128, __m128i, __m128i, a ^ b)

/* Uses unsigned lanes, because sums and differences may overflow. */
X86_TWO(_mm_add_epi8, __m128i, x86_u8, a + b)
X86_TWO(_mm_add_epi16, __m128i, x86_u16, a + b)
X86_TWO(_mm_add_epi32, __m128i, x86_u32, a + b)
X86_TWO(_mm_add_epi64, __m128i, x86_u64, a + b)
X86_TWO(_mm_sub_epi8, __m128i, x86_u8, a - b)
X86_TWO(_mm_sub_epi16, __m128i, x86_u16, a - b)
X86_TWO(_mm_sub_epi32, __m128i, x86_u32, a - b)
X86_TWO(_mm_sub_epi64, __m128i, x86_u64, a - b)
X86_TWO(_mm_mullo_epi16, __m128i, x86_u16, a *b)

#define X86_BY_WASM(name, instruction)                                                             \
    X86_TWO(name, __m128i, __m128i, instruction(X86_WASM(a), X86_WASM(b)))
X86_BY_WASM(_mm_adds_epi8, wasm_i8x16_add_sat)
X86_BY_WASM(_mm_adds_epi16, wasm_i16x8_add_sat)
X86_BY_WASM(_mm_adds_epu8, wasm_u8x16_add_sat)
X86_BY_WASM(_mm_adds_epu16, wasm_u16x8_add_sat)
X86_BY_WASM(_mm_subs_epi8, wasm_i8x16_sub_sat)
X86_BY_WASM(_mm_subs_epi16, wasm_i16x8_sub_sat)
X86_BY_WASM(_mm_subs_epu8, wasm_u8x16_sub_sat)
X86_BY_WASM(_mm_subs_epu16, wasm_u16x8_sub_sat)
X86_BY_WASM(_mm_avg_epu8, wasm_u8x16_avgr)
X86_BY_WASM(_mm_avg_epu16, wasm_u16x8_avgr)
X86_BY_WASM(_mm_min_epi16, wasm_i16x8_min)
X86_BY_WASM(_mm_max_epi16, wasm_i16x8_max)
X86_BY_WASM(_mm_min_epu8, wasm_u8x16_min)
X86_BY_WASM(_mm_max_epu8, wasm_u8x16_max)
X86_BY_WASM(_mm_madd_epi16, wasm_i32x4_dot_i16x8)
X86_BY_WASM(_mm_packs_epi16, wasm_i8x16_narrow_i16x8)
X86_BY_WASM(_mm_packs_epi32, wasm_i16x8_narrow_i32x4)
X86_BY_WASM(_mm_packus_epi16, wasm_u8x16_narrow_i16x8)
X86_TWO(_mm_mul_epu32, __m128i, x86_u64, (a & 0xffffffffULL) * (b & 0xffffffffULL))

/* The upper 16 bits of each product, computed with two widening multiplications. */
#define X86_UPPER(name, extend_low, extend_high)                                                   \
    X86 __m128i name(__m128i a, __m128i b) {                                                       \
        x86_u16 low = (x86_u16)extend_low(X86_WASM(a), X86_WASM(b));                               \
        x86_u16 high = (x86_u16)extend_high(X86_WASM(a), X86_WASM(b));                             \
        return (__m128i)__builtin_shufflevector(low, high, 1, 3, 5, 7, 9, 11, 13, 15);             \
    }
X86_UPPER(_mm_mulhi_epi16, wasm_i32x4_extmul_low_i16x8, wasm_i32x4_extmul_high_i16x8)
X86_UPPER(_mm_mulhi_epu16, wasm_u32x4_extmul_low_u16x8, wasm_u32x4_extmul_high_u16x8)

X86 __m128i _mm_sad_epu8(__m128i a, __m128i b) {
    v128_t diff = wasm_v128_or(wasm_u8x16_sub_sat(X86_WASM(a), X86_WASM(b)),
                                wasm_u8x16_sub_sat(X86_WASM(b), X86_WASM(a)));
    x86_u32 sums =
        (x86_u32)wasm_u32x4_extadd_pairwise_u16x8(wasm_u16x8_extadd_pairwise_u8x16(diff));
    return (__m128i){sums[0] + sums[1], sums[2] + sums[3]};
}

X86_TWO(_mm_cmpeq_epi8, __m128i, x86_i8, a == b)
X86_TWO(_mm_cmpeq_epi16, __m128i, x86_i16, a == b)
X86_TWO(_mm_cmpeq_epi32, __m128i, x86_i32, a == b)
X86_TWO(_mm_cmpgt_epi8, __m128i, x86_i8, a > b)
X86_TWO(_mm_cmpgt_epi16, __m128i, x86_i16, a > b)
X86_TWO(_mm_cmpgt_epi32, __m128i, x86_i32, a > b)
X86_TWO(_mm_cmplt_epi8, __m128i, x86_i8, a < b)
X86_TWO(_mm_cmplt_epi16, __m128i, x86_i16, a < b)
X86_TWO(_mm_cmplt_epi32, __m128i, x86_i32, a < b)
X86 int _mm_movemask_epi8(__m128i a) { return (int)wasm_i8x16_bitmask(X86_WASM(a)); }

/* A shift by the lane width or more gives 0, or the sign for an arithmetic shift. */
#define X86_SHIFTS(size, lanes)                                                                    \
    X86 __m128i _mm_slli_epi##size(__m128i a, int by) {                                            \
        return (unsigned)by >= size ? _mm_setzero_si128()                                          \
                                    : (__m128i)wasm_i##lanes##_shl(X86_WASM(a), (uint32_t)by);     \
    }                                                                                              \
    X86 __m128i _mm_srli_epi##size(__m128i a, int by) {                                            \
        return (unsigned)by >= size ? _mm_setzero_si128()                                          \
                                    : (__m128i)wasm_u##lanes##_shr(X86_WASM(a), (uint32_t)by);     \
    }                                                                                              \
    X86 __m128i _mm_sll_epi##size(__m128i a, __m128i by) {                                         \
        return _mm_slli_epi##size(a, (unsigned long long)by[0] >= size ? size : (int)by[0]);       \
    }                                                                                              \
    X86 __m128i _mm_srl_epi##size(__m128i a, __m128i by) {                                         \
        return _mm_srli_epi##size(a, (unsigned long long)by[0] >= size ? size : (int)by[0]);       \
    }
X86_SHIFTS(16, 16x8)
X86_SHIFTS(32, 32x4)
X86_SHIFTS(64, 64x2)
#define X86_SIGNED_SHIFTS(size, lanes)                                                             \
    X86 __m128i _mm_srai_epi##size(__m128i a, int by) {                                            \
        return (__m128i)wasm_i##lanes##_shr(X86_WASM(a),                                           \
                                            (unsigned)by >= size ? size - 1 : (uint32_t)by);       \
    }                                                                                              \
    X86 __m128i _mm_sra_epi##size(__m128i a, __m128i by) {                                         \
        return _mm_srai_epi##size(a, (unsigned long long)by[0] >= size ? size : (int)by[0]);       \
    }
X86_SIGNED_SHIFTS(16, 16x8)
X86_SIGNED_SHIFTS(32, 32x4)

/* Selects 16 bytes from the concatenation of two vectors, starting at `first`. */
#define X86_BYTES(a, b, first)                                                                     \
    ((__m128i)__builtin_shufflevector(                                                             \
        (x86_i8)(a), (x86_i8)(b), (first), (first) + 1, (first) + 2, (first) + 3, (first) + 4,     \
        (first) + 5, (first) + 6, (first) + 7, (first) + 8, (first) + 9, (first) + 10,             \
        (first) + 11, (first) + 12, (first) + 13, (first) + 14, (first) + 15))
#define X86_AT_MOST_16(by) ((((by) & 0xff) > 16) ? 16 : ((by) & 0xff))
#define _mm_slli_si128(a, by) X86_BYTES(_mm_setzero_si128(), a, 16 - X86_AT_MOST_16(by))
#define _mm_srli_si128(a, by) X86_BYTES(a, _mm_setzero_si128(), X86_AT_MOST_16(by))
#define _mm_bslli_si128 _mm_slli_si128
#define _mm_bsrli_si128 _mm_srli_si128

#define _mm_shuffle_epi32(a, imm)                                                                  \
    ((__m128i)__builtin_shufflevector((x86_i32)(a), (x86_i32)(a), (imm) & 3, ((imm) >> 2) & 3,     \
                                      ((imm) >> 4) & 3, ((imm) >> 6) & 3))
#define _mm_shufflelo_epi16(a, imm)                                                                \
    ((__m128i)__builtin_shufflevector((x86_i16)(a), (x86_i16)(a), (imm) & 3, ((imm) >> 2) & 3,     \
                                      ((imm) >> 4) & 3, ((imm) >> 6) & 3, 4, 5, 6, 7))
#define _mm_shufflehi_epi16(a, imm)                                                                \
    ((__m128i)__builtin_shufflevector((x86_i16)(a), (x86_i16)(a), 0, 1, 2, 3, ((imm) & 3) + 4,     \
                                      (((imm) >> 2) & 3) + 4, (((imm) >> 4) & 3) + 4,              \
                                      (((imm) >> 6) & 3) + 4))
#define X86_MIX(name, vector, lane, ...)                                                           \
    X86_TWO(name, vector, lane, __builtin_shufflevector(a, b, __VA_ARGS__))
X86_MIX(_mm_unpacklo_epi8, __m128i, x86_i8, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23)
X86_MIX(_mm_unpackhi_epi8, __m128i, x86_i8,
        8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31)
X86_MIX(_mm_unpacklo_epi16, __m128i, x86_i16, 0, 8, 1, 9, 2, 10, 3, 11)
X86_MIX(_mm_unpackhi_epi16, __m128i, x86_i16, 4, 12, 5, 13, 6, 14, 7, 15)
X86_MIX(_mm_unpacklo_epi32, __m128i, x86_i32, 0, 4, 1, 5)
X86_MIX(_mm_unpackhi_epi32, __m128i, x86_i32, 2, 6, 3, 7)
X86_MIX(_mm_unpacklo_epi64, __m128i, __m128i, 0, 2)
X86_MIX(_mm_unpackhi_epi64, __m128i, __m128i, 1, 3)
#define _mm_extract_epi16(a, lane) ((int)((x86_u16)(a))[(lane) & 7])
X86 __m128i x86_with_16(x86_i16 a, int b, int lane) { return a[lane & 7] = (short)b, (__m128i)a; }
#define _mm_insert_epi16(a, b, lane) x86_with_16((x86_i16)(a), b, lane)

X86 __m128i _mm_cvtsi32_si128(int a) { return (__m128i)(x86_i32){a, 0, 0, 0}; }
X86 int _mm_cvtsi128_si32(__m128i a) { return ((x86_i32)a)[0]; }
X86 __m128i _mm_cvtsi64_si128(long long a) { return (__m128i){a, 0}; }
X86 long long _mm_cvtsi128_si64(__m128i a) { return a[0]; }
X86 __m128i _mm_move_epi64(__m128i a) { return (__m128i){a[0], 0}; }
#define _mm_cvtsi64x_si128 _mm_cvtsi64_si128
#define _mm_cvtsi128_si64x _mm_cvtsi128_si64

X86 __m128i _mm_castps_si128(__m128 a) { return (__m128i)a; }
X86 __m128 _mm_castsi128_ps(__m128i a) { return (__m128)a; }
X86 __m128i _mm_castpd_si128(__m128d a) { return (__m128i)a; }
X86 __m128d _mm_castsi128_pd(__m128i a) { return (__m128d)a; }
X86 __m128 _mm_castpd_ps(__m128d a) { return (__m128)a; }
X86 __m128d _mm_castps_pd(__m128 a) { return (__m128d)a; }

/* On overflow, WebAssembly saturates, whereas x86 returns INT_MIN. */
X86 __m128i _mm_cvttps_epi32(__m128 a) {
    x86_i32 fits = (a < 2147483648.0f) & (a >= -2147483648.0f);
    x86_i32 ints = (x86_i32)wasm_i32x4_trunc_sat_f32x4(X86_WASM(a));
    return (__m128i)((ints & fits) | (~fits & (int)0x80000000));
}
X86 __m128i _mm_cvtps_epi32(__m128 a) {
    return _mm_cvttps_epi32((__m128)wasm_f32x4_nearest(X86_WASM(a)));
}
X86 __m128 _mm_cvtepi32_ps(__m128i a) { return (__m128)wasm_f32x4_convert_i32x4(X86_WASM(a)); }

#include "doubles.h"
#endif

/* SSSE3 intrinsics: byte shuffles, absolute values, signs and horizontal integer sums. */
#ifndef _TMMINTRIN_H_INCLUDED
#define _TMMINTRIN_H_INCLUDED
#include <pmmintrin.h>

/* x86 uses only the sign bit and the low four bits of an index; WebAssembly uses all bits. */
X86_TWO(_mm_shuffle_epi8, __m128i, x86_u8, wasm_i8x16_swizzle(X86_WASM(a), X86_WASM(b & 0x8f)))
#define _mm_alignr_epi8(a, b, by)                                                                  \
    (((by) & 0xff) <= 16 ? X86_BYTES(b, a, X86_AT_MOST_16(by))                                     \
                         : X86_BYTES(a, _mm_setzero_si128(), X86_AT_MOST_16(((by) & 0xff) - 16)))

X86_ONE(_mm_abs_epi8, __m128i, __m128i, wasm_i8x16_abs(X86_WASM(a)))
X86_ONE(_mm_abs_epi16, __m128i, __m128i, wasm_i16x8_abs(X86_WASM(a)))
X86_ONE(_mm_abs_epi32, __m128i, __m128i, wasm_i32x4_abs(X86_WASM(a)))
#define X86_SIGN(name, lane, unsigned_lane)                                                        \
    X86_TWO(name, __m128i, lane,                                                                   \
            (((unsigned_lane)a ^ (unsigned_lane)(b < 0)) - (unsigned_lane)(b < 0)) &               \
                (unsigned_lane)(b != 0))
X86_SIGN(_mm_sign_epi8, x86_i8, x86_u8)
X86_SIGN(_mm_sign_epi16, x86_i16, x86_u16)
X86_SIGN(_mm_sign_epi32, x86_i32, x86_u32)

#define X86_EVEN_16(a, b) __builtin_shufflevector(a, b, 0, 2, 4, 6, 8, 10, 12, 14)
#define X86_ODD_16(a, b) __builtin_shufflevector(a, b, 1, 3, 5, 7, 9, 11, 13, 15)
#define X86_EVEN_32(a, b) __builtin_shufflevector(a, b, 0, 2, 4, 6)
#define X86_ODD_32(a, b) __builtin_shufflevector(a, b, 1, 3, 5, 7)
X86_TWO(_mm_hadd_epi16, __m128i, x86_u16, X86_EVEN_16(a, b) + X86_ODD_16(a, b))
X86_TWO(_mm_hsub_epi16, __m128i, x86_u16, X86_EVEN_16(a, b) - X86_ODD_16(a, b))
X86_TWO(_mm_hadd_epi32, __m128i, x86_u32, X86_EVEN_32(a, b) + X86_ODD_32(a, b))
X86_TWO(_mm_hsub_epi32, __m128i, x86_u32, X86_EVEN_32(a, b) - X86_ODD_32(a, b))
X86_TWO(_mm_hadds_epi16, __m128i, x86_i16,
        wasm_i16x8_add_sat(X86_WASM(X86_EVEN_16(a, b)), X86_WASM(X86_ODD_16(a, b))))

/* Multiplies unsigned by signed bytes, and adds adjacent pairs of products. */
X86 __m128i _mm_maddubs_epi16(__m128i a, __m128i b) {
    v128_t low = wasm_i16x8_mul(wasm_u16x8_extend_low_u8x16(X86_WASM(a)),
                                wasm_i16x8_extend_low_i8x16(X86_WASM(b)));
    v128_t high = wasm_i16x8_mul(wasm_u16x8_extend_high_u8x16(X86_WASM(a)),
                                 wasm_i16x8_extend_high_i8x16(X86_WASM(b)));
    return _mm_hadds_epi16((__m128i)low, (__m128i)high);
}
/* Rounded Q15 multiplication. As on x86, -1 times -1 wraps around to -1. */
X86 __m128i _mm_mulhrs_epi16(__m128i a, __m128i b) {
    x86_i32 low = (x86_i32)wasm_i32x4_extmul_low_i16x8(X86_WASM(a), X86_WASM(b));
    x86_i32 high = (x86_i32)wasm_i32x4_extmul_high_i16x8(X86_WASM(a), X86_WASM(b));
    low = (low + 0x4000) >> 15, high = (high + 0x4000) >> 15;
    return (__m128i)X86_EVEN_16((x86_i16)low, (x86_i16)high);
}
#endif

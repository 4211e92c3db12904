/* MMX, and the setup for all x86 intrinsics.
 *
 * They come from SIMDe (`wasm64/simde.sh`). The headers here add those that it lacks, and replace
 * those whose results differ from the hardware's. `tests/intrinsics.py` compares all of them. */
#ifndef _MMINTRIN_H_INCLUDED
#define _MMINTRIN_H_INCLUDED

/* <wasm_simd128.h> includes <stdbool.h>, whose names a C program may define for itself. */
#if defined(__cplusplus) || defined(__bool_true_false_are_defined)
#include <wasm_simd128.h>
#else
#pragma push_macro("bool")
#pragma push_macro("true")
#pragma push_macro("false")
#include <wasm_simd128.h>
#pragma pop_macro("bool")
#pragma pop_macro("true")
#pragma pop_macro("false")
#undef __bool_true_false_are_defined
#undef __STDBOOL_H
#undef _STDBOOL_H
#endif

#define mh_SIMDE_FLOAT16_API mh_SIMDE_FLOAT16_API_PORTABLE
#define mh_SIMDE_ENABLE_NATIVE_ALIASES
#define mh_SIMDE_NO_CHECK_IMMEDIATE_CONSTANT
#define mh_simde_math_isnanf(a) __builtin_isnan(a)
#define mh_simde_math_isinff(a) __builtin_isinf(a)
#include <manyhands-simde/x86/mmx.h>

#define X86 static __inline__ __attribute__((__always_inline__, __nodebug__, __unused__))
#define X86_VECTOR(name, type, bytes) typedef type name __attribute__((__vector_size__(bytes)))

/* These call a macro that evaluates its operands more than once. */
#define X86_UNARY(macro, a, n) __extension__({ __auto_type x86_a = (a); macro(x86_a, (n)); })
#define X86_BINARY(macro, a, b, n)                                                                 \
    __extension__({ __auto_type x86_a = (a); __auto_type x86_b = (b); macro(x86_a, x86_b, (n)); })

/* Defines a shift by the low 64 bits of `count`. Beyond the width, `rest` is shifted instead. */
#define X86_SHIFT(name, vector, count_type, lane, operator, rest)                                  \
    X86 vector x86_##name(vector a, count_type count) {                                            \
        X86_VECTOR(lanes, lane, sizeof(vector));                                                   \
        unsigned long long bits = 0, bits_max = 8 * sizeof(lane) - 1;                              \
        __builtin_memcpy(&bits, &count, sizeof count < 8 ? sizeof count : 8);                      \
        if (bits > bits_max) a = rest, bits = bits_max;                                            \
        return (vector)((lanes)a operator(int) bits);                                              \
    }
#define X86_MMX_SHIFT(name, suffix, ...)                                                           \
    X86_SHIFT(mm_##name##_##suffix, __m64, __m64, __VA_ARGS__)                                     \
    X86_SHIFT(mm_##name##i_##suffix, __m64, int, __VA_ARGS__)
X86_MMX_SHIFT(sll, pi16, unsigned short, <<, a ^ a)
X86_MMX_SHIFT(sll, pi32, unsigned, <<, a ^ a)
X86_MMX_SHIFT(sll, si64, unsigned long long, <<, a ^ a)
X86_MMX_SHIFT(srl, pi16, unsigned short, >>, a ^ a)
X86_MMX_SHIFT(srl, pi32, unsigned, >>, a ^ a)
X86_MMX_SHIFT(srl, si64, unsigned long long, >>, a ^ a)
X86_MMX_SHIFT(sra, pi16, short, >>, a)
X86_MMX_SHIFT(sra, pi32, int, >>, a)

#define X86_SSE_SHIFT(name, suffix, vector, ...)                                                   \
    X86_SHIFT(name##_##suffix, vector, __m128i, __VA_ARGS__)                                       \
    X86_SHIFT(name##i_##suffix, vector, int, __VA_ARGS__)
#define X86_SHIFTS(prefix, vector)                                                                 \
    X86_SSE_SHIFT(prefix##_sll, epi16, vector, unsigned short, <<, a ^ a)                          \
    X86_SSE_SHIFT(prefix##_sll, epi32, vector, unsigned, <<, a ^ a)                                \
    X86_SSE_SHIFT(prefix##_sll, epi64, vector, unsigned long long, <<, a ^ a)                      \
    X86_SSE_SHIFT(prefix##_srl, epi16, vector, unsigned short, >>, a ^ a)                          \
    X86_SSE_SHIFT(prefix##_srl, epi32, vector, unsigned, >>, a ^ a)                                \
    X86_SSE_SHIFT(prefix##_srl, epi64, vector, unsigned long long, >>, a ^ a)                      \
    X86_SSE_SHIFT(prefix##_sra, epi16, vector, short, >>, a)                                       \
    X86_SSE_SHIFT(prefix##_sra, epi32, vector, int, >>, a)
#endif

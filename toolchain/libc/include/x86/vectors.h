/* Types and macros for the x86 intrinsics headers. They use clang's vector extensions, and
 * WebAssembly intrinsics for the few operations that those cannot express. */
#ifndef MANYHANDS_X86_VECTORS_H
#define MANYHANDS_X86_VECTORS_H
#include <stdint.h>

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

#define X86_VECTOR(name, type, bytes) typedef type name __attribute__((__vector_size__(bytes)))
X86_VECTOR(__m128, float, 16);
X86_VECTOR(__m128d, double, 16);
X86_VECTOR(__m128i, long long, 16);
X86_VECTOR(__m64, long long, 8);
X86_VECTOR(x86_i8, signed char, 16);
X86_VECTOR(x86_u8, unsigned char, 16);
X86_VECTOR(x86_i16, short, 16);
X86_VECTOR(x86_u16, unsigned short, 16);
X86_VECTOR(x86_i32, int, 16);
X86_VECTOR(x86_u32, unsigned, 16);
X86_VECTOR(x86_u64, unsigned long long, 16);
X86_VECTOR(x86_i16x4, short, 8);

#define X86 static __inline__ __attribute__((__always_inline__, __nodebug__, __unused__))

/* Defines a binary intrinsic. `expression` sees the operands `a` and `b` with the type `lane`. */
#define X86_TWO(name, vector, lane, expression)                                                    \
    X86 vector name(vector a_, vector b_) {                                                        \
        lane a = (lane)a_, b = (lane)b_;                                                           \
        (void)a, (void)b;                                                                          \
        return (vector)(expression);                                                               \
    }
/* Defines a unary intrinsic. */
#define X86_ONE(name, vector, lane, expression)                                                    \
    X86 vector name(vector a_) {                                                                   \
        lane a = (lane)a_;                                                                         \
        (void)a;                                                                                   \
        return (vector)(expression);                                                               \
    }
/* Defines the scalar form of an intrinsic: it computes lane 0, and copies the others from `a`. */
#define X86_FIRST(name, vector, packed)                                                            \
    X86 vector name(vector a, vector b) {                                                          \
        a[0] = packed(a, b)[0];                                                                    \
        return a;                                                                                  \
    }

#define X86_WASM(vector) ((v128_t)(vector))
#endif

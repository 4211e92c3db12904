/* Preloaded into a native program, this changes the last bit of its math functions' results. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdint.h>

/* A result with many trailing zeros is probably exact, and the same in every library. */
#define NUDGE(real, integer, low_bits)                                                             \
    static real nudge_##real(real value) {                                                         \
        union { real value; integer bits; } number = {value};                                      \
        if (number.bits & low_bits) number.bits ^= 1;                                              \
        return number.value;                                                                       \
    }
NUDGE(double, uint64_t, 0xfffff)
NUDGE(float, uint32_t, 0xff)

#define WRAP(real, name, parameters, arguments)                                                    \
    real name parameters {                                                                         \
        static real (*next) parameters;                                                            \
        if (!next) next = dlsym(RTLD_NEXT, #name);                                                 \
        return nudge_##real(next arguments);                                                       \
    }
#define ONE(name) WRAP(double, name, (double x), (x)) WRAP(float, name##f, (float x), (x))
#define TWO(name)                                                                                  \
    WRAP(double, name, (double x, double y), (x, y))                                               \
    WRAP(float, name##f, (float x, float y), (x, y))

ONE(acos) ONE(acosh) ONE(asin) ONE(asinh) ONE(atan) ONE(atanh) ONE(cbrt) ONE(cos) ONE(cosh)
ONE(erf) ONE(erfc) ONE(exp) ONE(exp2) ONE(expm1) ONE(lgamma) ONE(log) ONE(log10) ONE(log1p)
ONE(log2) ONE(sin) ONE(sinh) ONE(tan) ONE(tanh) ONE(tgamma) TWO(atan2) TWO(hypot) TWO(pow)

void sincos(double x, double *sine, double *cosine) { *sine = sin(x), *cosine = cos(x); }
void sincosf(float x, float *sine, float *cosine) { *sine = sinf(x), *cosine = cosf(x); }

/* Operations that flang computes more slowly than gfortran does, or rounds differently.
 * `manyhands fc` calls these instead. The file is compiled to bitcode, so that they are inlined. */
#include <math.h>
#include <stdbool.h>
#include <stdint.h>

/* Smith's algorithm. The first case is resolved at compile time for a real divisor. */
#define DIVIDE(kind, real, suffix)                                                                 \
    _Complex real manyhands_divide_##kind(real a, real b, real c, real d) {                        \
        if (d == 0) return __builtin_complex(a / c, b / c);                                        \
        if (fabs##suffix(c) < fabs##suffix(d)) {                                                   \
            real ratio = c / d, divisor = c * ratio + d;                                           \
            return __builtin_complex((a * ratio + b) / divisor, (b * ratio - a) / divisor);        \
        }                                                                                          \
        real ratio = d / c, divisor = d * ratio + c;                                               \
        return __builtin_complex((b * ratio + a) / divisor, (b - a * ratio) / divisor);            \
    }

/* A complex number to an integer power. A negative power inverts the base, not the result. */
#define POWER(kind, real)                                                                          \
    _Complex real manyhands_power_##kind##_i64(_Complex real base, int64_t exponent) {             \
        if (exponent < 0) base = manyhands_divide_##kind(1, 0, __real__ base, __imag__ base);      \
        _Complex real result = 1;                                                                  \
        for (; exponent != 0; exponent /= 2, base *= base) {                                       \
            if (exponent % 2 != 0) result *= base;                                                 \
        }                                                                                          \
        return result;                                                                             \
    }                                                                                              \
    _Complex real manyhands_power_##kind##_i32(_Complex real base, int32_t exponent) {             \
        return manyhands_power_##kind##_i64(base, exponent);                                       \
    }

/* Unlike flang's versions, these give NaN for a divisor of 0 instead of ending the program. */
#define REMAINDERS(kind, real, suffix)                                                             \
    real manyhands_mod_##kind(real a, real p, const char *file, int line) {                        \
        return fmod##suffix(a, p);                                                                 \
    }                                                                                              \
    real manyhands_modulo_##kind(real a, real p, const char *file, int line) {                     \
        real remainder = fmod##suffix(a, p);                                                       \
        if (remainder == 0) return copysign##suffix(0, p);                                         \
        return (a < 0) != (p < 0) ? remainder + p : remainder;                                     \
    }

/* ANINT and NINT. Adding the largest number below 0.5 rounds halves away from zero. */
#define ROUND(kind, real, suffix, almost_half)                                                     \
    real manyhands_round_##kind(real x) {                                                          \
        return trunc##suffix(x + copysign##suffix(almost_half, x));                                \
    }                                                                                              \
    int64_t manyhands_round_##kind##_i64(real x) { return x + copysign##suffix(almost_half, x); }  \
    int32_t manyhands_round_##kind##_i32(real x) { return manyhands_round_##kind##_i64(x); }

#define KIND(kind, real, suffix, almost_half)                                                      \
    DIVIDE(kind, real, suffix)                                                                     \
    POWER(kind, real)                                                                              \
    REMAINDERS(kind, real, suffix)                                                                 \
    ROUND(kind, real, suffix, almost_half)

KIND(4, float, f, 0.5f - 0x1p-25f)
KIND(8, double, , 0.5 - 0x1p-54)
KIND(10, long double, l, 0.5l - 0x1p-114l)

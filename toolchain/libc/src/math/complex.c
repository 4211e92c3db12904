/* The complex long double functions that musl computes in double precision. Its others are built
 * on these. Infinities and NaNs go to the double functions, which know their special cases. */
#include <complex.h>

#include "binary128.h"

static int is_finite(long double complex z) { return isfinite(creall(z)) && isfinite(cimagl(z)); }

/* Narrows to double, without overflowing to infinity or underflowing to zero. */
static double narrow_part(long double x) {
    if (!isfinite(x) || x == 0) return (double)x;
    return (double)copysignl(fminl(fmaxl(fabsl(x), DBL_MIN), DBL_MAX), x);
}

static double complex narrow(long double complex z) {
    return CMPLX(narrow_part(creall(z)), narrow_part(cimagl(z)));
}

/* Multiplies, but returns zero if `small` is zero, even if `large` has overflowed. */
static long double times(long double large, long double small) {
    return small == 0 ? copysignl(1, large) * small : large * small;
}

OURS long double complex cexpl(long double complex z) {
    if (!is_finite(z)) return cexp(narrow(z));
    long double modulus = expl(creall(z)), y = cimagl(z);
    return CMPLXL(modulus * cosl(y), times(modulus, sinl(y)));
}

OURS long double complex csinhl(long double complex z) {
    if (!is_finite(z)) return csinh(narrow(z));
    long double x = creall(z), y = cimagl(z);
    return CMPLXL(sinhl(x) * cosl(y), times(coshl(x), sinl(y)));
}

OURS long double complex ccoshl(long double complex z) {
    if (!is_finite(z)) return ccosh(narrow(z));
    long double x = creall(z), y = cimagl(z);
    return CMPLXL(coshl(x) * cosl(y), times(sinhl(x), sinl(y)));
}

OURS long double complex ctanhl(long double complex z) {
    if (!is_finite(z)) return ctanh(narrow(z));
    long double x = creall(z), sine = sinl(cimagl(z)), cosine = cosl(cimagl(z));
    if (fabsl(x) > 40) return CMPLXL(copysignl(1, x), 4 * sine * cosine * expl(-2 * fabsl(x)));
    long double s = sinhl(x), denominator = s * s + cosine * cosine;
    return CMPLXL(s * coshl(x) / denominator, sine * cosine / denominator);
}

OURS long double complex csqrtl(long double complex z) {
    if (!is_finite(z) || z == 0) return csqrt(narrow(z));
    long double x = creall(z), y = cimagl(z);
    /* Scaling keeps the sum from overflowing. */
    long double scale = fabsl(x) > 1 || fabsl(y) > 1 ? 0.5 : 2, square = scale * scale;
    long double larger = sqrtl((fabsl(x * square) + hypotl(x * square, y * square)) / 2) / scale;
    long double smaller = fabsl(y) / (2 * larger);
    return x >= 0 ? CMPLXL(larger, copysignl(smaller, y)) : CMPLXL(smaller, copysignl(larger, y));
}

/* Hyperbolic functions and their inverses in binary128. musl's atanhl only needs our log1pl. */
#include "binary128.h"

/* Above LARGE, exp(-x) is negligible next to exp(x). Above HUGE_SQUARE, so is 1 next to x * x. */
static const long double LARGE = 40, HUGE_SQUARE = 0x1p60L;

/* exp(x) / 2, also where exp(x) alone would overflow. */
static long double half_exp(long double x) {
    if (!isfinite(x)) return x;
    long double root = expl(x / 2);
    return range_checked(root / 2 * root);
}

OURS long double sinhl(long double x) {
    if (fabsl(x) > LARGE) return copysignl(half_exp(fabsl(x)), x);
    long double t = expm1l(fabsl(x));
    return copysignl((t + t / (t + 1)) / 2, x);
}

OURS long double coshl(long double x) {
    if (fabsl(x) > LARGE) return half_exp(fabsl(x));
    long double t = expm1l(fabsl(x));
    return 1 + t * t / (2 * (t + 1));
}

OURS long double tanhl(long double x) {
    if (fabsl(x) > LARGE) return copysignl(1, x);
    long double t = expm1l(2 * fabsl(x));
    return copysignl(t / (t + 2), x);
}

OURS long double asinhl(long double x) {
    long double a = fabsl(x);
    if (a > HUGE_SQUARE) return copysignl(logl(a) + M_LN2l, x);
    return copysignl(log1pl(a + a * a / (1 + sqrtl(1 + a * a))), x);
}

OURS long double acoshl(long double x) {
    if (x < 1) return domain_error();
    if (x > HUGE_SQUARE) return logl(x) + M_LN2l;
    long double t = x - 1;
    return log1pl(t + sqrtl(t * (t + 2)));
}

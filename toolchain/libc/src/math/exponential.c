/* Exponentials, logarithms and powers in binary128. Each reduces its argument and sums a Taylor
 * series, whose small terms need only hardware doubles. */
#include "binary128.h"

/* ln 2 in two parts; the product of the first with any exponent is exact. */
static const long double LN2_HIGH = 0x1.62e42fefa39efp-1L;
static const long double LN2_LOW = 2.319046813846299615494855463875478650e-17L;

/* exp(r) - 1 for |r| <= ln(2) / 2. */
static long double expm1_reduced(long double r) {
    static const long double inverse_factorials[] = {
        1.0L / 2,        1.0L / 6,         1.0L / 24,         1.0L / 120,     1.0L / 720,
        1.0L / 5040,     1.0L / 40320,     1.0L / 362880,     1.0L / 3628800, 1.0L / 39916800,
        1.0L / 479001600, 1.0L / 6227020800, 1.0L / 87178291200};
    double rough = (double)r, tail = 1;
    for (int n = 25; n > 15; n--) tail = 1 + tail * rough / n;
    tail /= 1307674368000.0; /* 15! */
    return r + r * r * horner(r, inverse_factorials, COUNT(inverse_factorials), tail);
}

/* log(1 + f) for 1 + f between sqrt(1/2) and sqrt(2), as 2 atanh(f / (2 + f)). */
static long double log1p_reduced(long double f) {
    static const long double coefficients[] = {2.0L / 3,  2.0L / 5,  2.0L / 7,  2.0L / 9,
                                               2.0L / 11, 2.0L / 13, 2.0L / 15, 2.0L / 17,
                                               2.0L / 19, 2.0L / 21, 2.0L / 23};
    long double s = f / (2 + f), square = s * s;
    double rough = (double)square, tail = 0;
    for (int n = 45; n > 23; n -= 2) tail = tail * rough + 2.0 / n;
    return f - s * (f - square * horner(square, coefficients, COUNT(coefficients), tail));
}

static long double exponential(long double x) {
    double rough = (double)x;
    if (!isfinite(x)) return x < 0 ? 0 : x;
    if (fabs(rough) > 12000) return range_checked(rough < 0 ? 0 : HUGE_VALL);
    int exponent = (int)rint(rough * M_LOG2E);
    long double r = x - exponent * LN2_HIGH - exponent * LN2_LOW;
    return range_checked(scalbnl(1 + expm1_reduced(r), exponent));
}

static long double logarithm(long double x) {
    if (x == 0) return range_checked(-HUGE_VALL);
    if (x < 0) return domain_error();
    if (!isfinite(x)) return x;
    int exponent;
    long double fraction = frexpl(x, &exponent);
    if (fraction < M_SQRT1_2) fraction += fraction, exponent--;
    return exponent * LN2_HIGH + (log1p_reduced(fraction - 1) + exponent * LN2_LOW);
}

OURS long double expl(long double x) { return exponential(x); }
OURS long double logl(long double x) { return logarithm(x); }
OURS long double log2l(long double x) { return snap_to_exact(logarithm(x) * M_LOG2El); }
OURS long double log10l(long double x) { return snap_to_exact(logarithm(x) * M_LOG10El); }

OURS long double expm1l(long double x) {
    if (x == 0) return x;
    if (x < -100) return -1;
    return fabsl(x) < M_LN2 / 2 ? expm1_reduced(x) : exponential(x) - 1;
}

OURS long double log1pl(long double x) {
    if (fabsl(x) < 0.25) return x == 0 ? x : log1p_reduced(x);
    return logarithm(1 + x);
}

static int is_integer(long double x) { return truncl(x) == x; }

static long double integer_power(long double x, unsigned n) {
    long double result = n & 1 ? x : 1;
    while ((n >>= 1) != 0) {
        x *= x;
        if (n & 1) result *= x;
    }
    return result;
}

/* For x >= 0, and y neither zero nor NaN. */
static long double positive_power(long double x, long double y) {
    if (x == 1) return 1;
    if (x == 0 && y < 0 && isfinite(y)) return range_checked(HUGE_VALL);
    if (x == 0 || isinf(x) || isinf(y)) return (x > 1) == (y > 0) ? HUGE_VALL : 0;
    if (y > 0 && y <= 64 && is_integer(y)) return range_checked(integer_power(x, (unsigned)y));
    if (y == 0.5) return sqrtl(x);
    return range_checked(snap_to_exact(exponential(y * logarithm(x))));
}

OURS long double powl(long double x, long double y) {
    if (y == 0 || x == 1) return 1;
    if (isnan(x) || isnan(y)) return x + y;
    if (!signbit(x)) return positive_power(x, y);
    if (!is_integer(y)) return x == 0 || isinf(x) ? positive_power(-x, y) : domain_error();
    return is_integer(y / 2) ? positive_power(-x, y) : -positive_power(-x, y);
}

/* The error and gamma functions in binary128. */
#include "binary128.h"

/* erf's series is used below this argument, erfc's continued fraction above it. Both keep a
 * numerator and a denominator, because division in software is slow. */
static const long double ERF_SPLIT = 3;

/* erf(x) = 2x exp(-x^2) / sqrt(pi) * sum of (2x^2)^n / (2n + 1)!! */
static long double erf_series(long double x) {
    long double z = 2 * x * x, numerator = 1, denominator = 1;
    for (int n = 12 + (int)(20 * fabs((double)x)); n > 0; n--) {
        denominator *= 2 * n + 1;
        numerator = denominator + z * numerator;
    }
    return x * (M_2_SQRTPIl * expl(-x * x) * numerator / denominator);
}

/* erfc(x) = exp(-x^2) / sqrt(pi) / (x + (1/2) / (x + (2/2) / (x + (3/2) / ...))) */
static long double erfc_fraction(long double x) {
    if (x > 110) return isinf(x) ? 0 : range_checked(0);
    long double numerator = x, denominator = 1;
    double rough = (double)x;
    for (int n = 12 + (int)(120 / rough + 750 / (rough * rough)); n > 0; n--) {
        long double next = x * numerator + n / 2.0 * denominator;
        denominator = numerator;
        numerator = next;
    }
    return range_checked(M_2_SQRTPIl / 2 * denominator / numerator * expl(-x * x));
}

OURS long double erfl(long double x) {
    if (isnan(x)) return x;
    if (fabsl(x) < ERF_SPLIT) return erf_series(x);
    return copysignl(fabsl(x) > 9 ? 1 : 1 - erfc_fraction(fabsl(x)), x);
}

OURS long double erfcl(long double x) { return x >= ERF_SPLIT ? erfc_fraction(x) : 1 - erfl(x); }

/* log gamma(1 + d) for tiny d, where Stirling's series would cancel. */
static long double log_gamma_near_one(long double d) {
    /* Euler's constant, then zeta(n) / n, with alternating signs. */
    static const long double coefficients[] = {
        -0.5772156649015328606065120900824024310L, 0.8224670334241132182362075833230125946L,
        -0.4006856343865314284665793871704833303L, 0.2705808084277845478790009241352919757L,
        -0.2073855510286739852662730972914068336L, 0.1695571769974081899524196549651534213L};
    return d == 0 ? 0 : d * horner(d, coefficients, COUNT(coefficients), 0);
}

/* For finite x > 0: Stirling's series, after the recurrence has raised x to at least 30. */
static long double log_gamma(long double x) {
    /* B(2n) / (2n (2n - 1)) */
    static const long double stirling[] = {
        1.0L / 12,         -1.0L / 360,         1.0L / 1260,     -1.0L / 1680,
        1.0L / 1188,       -691.0L / 360360,    1.0L / 156,      -3617.0L / 122400,
        43867.0L / 244188, -174611.0L / 125400, 77683.0L / 5796, -236364091.0L / 1506960};
    static const long double log_sqrt_2pi = 0.9189385332046727417803297364056176399L;
    if (fabsl(x - 1) < 0x1p-15) return log_gamma_near_one(x - 1);
    if (fabsl(x - 2) < 0x1p-15) return log_gamma_near_one(x - 2) + log1pl(x - 2);
    long double product = 1;
    for (; x < 30; x += 1) product *= x;
    long double inverse = 1 / x;
    long double series = inverse * horner(inverse * inverse, stirling, COUNT(stirling), 0);
    long double result = (x - 0.5) * (logl(x) - 1) + (log_sqrt_2pi - 0.5) + series;
    return product == 1 ? result : result - logl(product);
}

static long double signed_log_gamma(long double x, int *sign) {
    *sign = x == 0 && signbit(x) ? -1 : 1;
    if (!isfinite(x)) return x * x;
    if (x > 0) {
        long double result = log_gamma(x);
        return isinf(result) ? range_checked(result) : result;
    }
    long double below = floorl(x);
    if (x == below) return range_checked(HUGE_VALL);
    if (floorl(below / 2) != below / 2) *sign = -1;
    /* The reflection formula. */
    return logl(M_PIl) - logl(sinl(M_PIl * fabsl(x - rintl(x)))) - log_gamma(1 - x);
}

OURS long double lgammal_r(long double x, int *sign) { return signed_log_gamma(x, sign); }
OURS long double lgammal(long double x) { return signed_log_gamma(x, &signgam); }

OURS long double tgammal(long double x) {
    if (x == 0) return range_checked(1 / x);
    if (x < 0 && x == floorl(x)) return domain_error();
    int sign;
    long double magnitude = snap_to_exact(expl(signed_log_gamma(x, &sign)));
    return sign * magnitude;
}

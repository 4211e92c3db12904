// Quadruple precision. Functions that are not exact may differ in the last of their 34 digits.
// only: -m64
// flags: -lquadmath
#include <quadmath.h>
#include <stdio.h>

static void show(const char *format, __float128 value) {
    char text[80];
    quadmath_snprintf(text, sizeof text, format, value);
    puts(text);
}

// The functions with several arguments whose results are exact.
static void compare_exact_functions(void) {
    const __float128 values[] = {0, 0.7Q, -1.37Q, 2, 3, -5, 10 / 3.0Q, 1e30Q, FLT128_MAX / 3,
                                 FLT128_DENORM_MIN * 3, FLT128_MIN * 1.1Q, HUGE_VALQ};
    const size_t count = sizeof values / sizeof *values;
    for (size_t i = 0; i < count * count; i++) {
        __float128 x = values[i / count], y = values[i % count];
        int quotient = 0;
        const __float128 results[] = {remainderq(x, y), remquoq(x, y, &quotient), fmodq(x, y),
                                      fdimq(x, y),      nextafterq(x, y),         fmaq(x, y, x)};
        for (size_t at = 0; at < sizeof results / sizeof *results; at++) {
            show("%.35Qe", isnanq(results[at]) ? 99 : results[at]);
        }
        printf("%d %d\n", isnanq(results[1]) ? 0 : quotient % 8, issignalingq(results[0]));
    }
}

int main(int count, char **arguments) {
    __float128 x = strtoflt128("0.7", NULL) * count, whole, sine, cosine;
    __float128 (*const functions[])(__float128) = {
        acosq, asinq, asinhq, atanq,   atanhq, cbrtq, cosq,  coshq, erfq, erfcq, expq,
        exp2q, logq,  expm1q, lgammaq, log1pq, sinq,  sinhq, sqrtq, tanq, tanhq, tgammaq};
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
        show("%.28Qe", functions[i](x));
    }
    const __float128 exact[] = {
        FLT128_MAX, FLT128_MIN, FLT128_EPSILON, M_PIq,     M_Eq,       M_LN2q,       M_2_SQRTPIq,
        1 / 3.0Q,   sqrtq(x),   fmaq(x, x, -1), floorq(x), fmodq(9, x), ldexpq(x, 99)};
    for (size_t i = 0; i < sizeof exact / sizeof *exact; i++) show("%.35Qe", exact[i]);
    compare_exact_functions();
    show("%+-40.28Qf", powq(x, 3.5Q));
    show("%.20Qg", modfq(x * 10.5Q, &whole));
    sincosq(x, &sine, &cosine);
    __complex128 z = csqrtq(cexpiq(x) * 4);
    show("%.28Qf", crealq(z) + cimagq(z) + cabsq(z) + sine * cosine);
    printf("%d %d %d %d %ld\n", isinfq(-HUGE_VALQ), isnanq(nanq("")), finiteq(x), FLT128_DIG,
           lroundq(whole));
}

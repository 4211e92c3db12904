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
    show("%+-40.28Qf", powq(x, 3.5Q));
    show("%.20Qg", modfq(x * 10.5Q, &whole));
    sincosq(x, &sine, &cosine);
    __complex128 z = csqrtq(cexpiq(x) * 4);
    show("%.28Qf", crealq(z) + cimagq(z) + cabsq(z) + sine * cosine);
    printf("%d %d %d %d %ld\n", isinfq(-HUGE_VALQ), isnanq(nanq("")), finiteq(x), FLT128_DIG,
           lroundq(whole));
}

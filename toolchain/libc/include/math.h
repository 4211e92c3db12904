/* <math.h> with glibc's long double constants and old function names. */
#include_next <math.h>
#ifndef MANYHANDS_MATH_H
#define MANYHANDS_MATH_H

#if defined(_GNU_SOURCE) || defined(_BSD_SOURCE)
#ifdef __cplusplus
extern "C" {
#endif
#if defined(__wasm64__) && !defined(__cplusplus)
int(isnan)(double), (isinf)(double);
#endif
int isnanf(float);
int isnanl(long double);
int isinff(float);
int isinfl(long double);
int finitel(long double);
double gamma(double);
float gammaf(float);
#ifdef __cplusplus
}
#endif
#endif

/* glibc's gives -1 for minus infinity, and programs test for that. */
#ifndef __cplusplus
#undef isinf
#define isinf(x) __builtin_isinf_sign(x)
#endif

#ifdef _GNU_SOURCE
#define M_El 2.718281828459045235360287471352662498L
#define M_LOG2El 1.442695040888963407359924681001892137L
#define M_LOG10El 0.4342944819032518276511289189166050823L
#define M_LN2l 0.6931471805599453094172321214581765681L
#define M_LN10l 2.302585092994045684017991454684364208L
#define M_PIl 3.141592653589793238462643383279502884L
#define M_PI_2l 1.570796326794896619231321691639751442L
#define M_PI_4l 0.785398163397448309615660845819875721L
#define M_1_PIl 0.3183098861837906715377675267450287241L
#define M_2_PIl 0.6366197723675813430755350534900574481L
#define M_2_SQRTPIl 1.128379167095512573896158903121545172L
#define M_SQRT2l 1.414213562373095048801688724209698079L
#define M_SQRT1_2l 0.7071067811865475244008443621048490393L
#endif
#endif

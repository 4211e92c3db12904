/* GCC's library for quadruple precision. Here `long double` has that format, so these functions are
 * its functions. The Bessel functions are missing. */
#ifndef QUADMATH_H
#define QUADMATH_H
#include <stdlib.h>

#ifdef __cplusplus
extern "C" {
#endif

__extension__ typedef _Complex __float128 __complex128;

#define FLT128_DIG __LDBL_DIG__
#define FLT128_MANT_DIG __LDBL_MANT_DIG__
#define FLT128_MIN_EXP __LDBL_MIN_EXP__
#define FLT128_MAX_EXP __LDBL_MAX_EXP__
#define FLT128_MIN_10_EXP __LDBL_MIN_10_EXP__
#define FLT128_MAX_10_EXP __LDBL_MAX_10_EXP__
#define FLT128_MIN ((__float128)__LDBL_MIN__)
#define FLT128_MAX ((__float128)__LDBL_MAX__)
#define FLT128_EPSILON ((__float128)__LDBL_EPSILON__)
#define FLT128_DENORM_MIN ((__float128)__LDBL_DENORM_MIN__)
#define HUGE_VALQ ((__float128)__builtin_huge_vall())

#define M_Eq (__extension__ 2.718281828459045235360287471352662497757Q)
#define M_LOG2Eq (__extension__ 1.442695040888963407359924681001892137427Q)
#define M_LOG10Eq (__extension__ 0.4342944819032518276511289189166050822944Q)
#define M_LN2q (__extension__ 0.6931471805599453094172321214581765680755Q)
#define M_LN10q (__extension__ 2.302585092994045684017991454684364207601Q)
#define M_PIq (__extension__ 3.141592653589793238462643383279502884197Q)
#define M_PI_2q (__extension__ 1.570796326794896619231321691639751442099Q)
#define M_PI_4q (__extension__ 0.7853981633974483096156608458198757210493Q)
#define M_SQRT2q (__extension__ 1.41421356237309504880168872420969807857Q)
#define M_SQRT1_2q (__extension__ 0.7071067811865475244008443621048490392848Q)
#define M_1_PIq (__extension__ 0.3183098861837906715377675267450287240689Q)
#define M_2_PIq (__extension__ 0.6366197723675813430755350534900574481378Q)
#define M_2_SQRTPIq (__extension__ 1.128379167095512573896158903121545171688Q)

/* F(result, name, parameters, arguments) for each function, without its suffix. */
#define MANYHANDS_QUAD_1(F, result, type, name) F(result, name, (type x), (x))
#define MANYHANDS_QUAD_R(F, name) MANYHANDS_QUAD_1(F, __float128, __float128, name)
#define MANYHANDS_QUAD_RR(F, name) F(__float128, name, (__float128 x, __float128 y), (x, y))
#define MANYHANDS_QUAD_C(F, name) MANYHANDS_QUAD_1(F, __complex128, __complex128, name)
#define MANYHANDS_QUAD_FUNCTIONS(F) \
    MANYHANDS_QUAD_R(F, acos) MANYHANDS_QUAD_R(F, acosh) MANYHANDS_QUAD_R(F, asin) \
    MANYHANDS_QUAD_R(F, asinh) MANYHANDS_QUAD_R(F, atan) MANYHANDS_QUAD_R(F, atanh) \
    MANYHANDS_QUAD_R(F, cbrt) MANYHANDS_QUAD_R(F, ceil) MANYHANDS_QUAD_R(F, cos) \
    MANYHANDS_QUAD_R(F, cosh) MANYHANDS_QUAD_R(F, erf) MANYHANDS_QUAD_R(F, erfc) \
    MANYHANDS_QUAD_R(F, exp) MANYHANDS_QUAD_R(F, exp2) MANYHANDS_QUAD_R(F, expm1) \
    MANYHANDS_QUAD_R(F, fabs) MANYHANDS_QUAD_R(F, floor) MANYHANDS_QUAD_R(F, lgamma) \
    MANYHANDS_QUAD_R(F, log) MANYHANDS_QUAD_R(F, log10) MANYHANDS_QUAD_R(F, log1p) \
    MANYHANDS_QUAD_R(F, log2) MANYHANDS_QUAD_R(F, logb) MANYHANDS_QUAD_R(F, nearbyint) \
    MANYHANDS_QUAD_R(F, rint) MANYHANDS_QUAD_R(F, round) MANYHANDS_QUAD_R(F, sin) \
    MANYHANDS_QUAD_R(F, sinh) MANYHANDS_QUAD_R(F, sqrt) MANYHANDS_QUAD_R(F, tan) \
    MANYHANDS_QUAD_R(F, tanh) MANYHANDS_QUAD_R(F, tgamma) MANYHANDS_QUAD_R(F, trunc) \
    MANYHANDS_QUAD_RR(F, atan2) MANYHANDS_QUAD_RR(F, copysign) MANYHANDS_QUAD_RR(F, fdim) \
    MANYHANDS_QUAD_RR(F, fmax) MANYHANDS_QUAD_RR(F, fmin) MANYHANDS_QUAD_RR(F, fmod) \
    MANYHANDS_QUAD_RR(F, hypot) MANYHANDS_QUAD_RR(F, nextafter) MANYHANDS_QUAD_RR(F, pow) \
    MANYHANDS_QUAD_RR(F, remainder) MANYHANDS_QUAD_C(F, cacos) MANYHANDS_QUAD_C(F, cacosh) \
    MANYHANDS_QUAD_C(F, casin) MANYHANDS_QUAD_C(F, casinh) MANYHANDS_QUAD_C(F, catan) \
    MANYHANDS_QUAD_C(F, catanh) MANYHANDS_QUAD_C(F, ccos) MANYHANDS_QUAD_C(F, ccosh) \
    MANYHANDS_QUAD_C(F, cexp) MANYHANDS_QUAD_C(F, clog) MANYHANDS_QUAD_C(F, conj) \
    MANYHANDS_QUAD_C(F, cproj) MANYHANDS_QUAD_C(F, csin) MANYHANDS_QUAD_C(F, csinh) \
    MANYHANDS_QUAD_C(F, csqrt) MANYHANDS_QUAD_C(F, ctan) MANYHANDS_QUAD_C(F, ctanh) \
    MANYHANDS_QUAD_1(F, __float128, __complex128, cabs) \
    MANYHANDS_QUAD_1(F, __float128, __complex128, carg) \
    MANYHANDS_QUAD_1(F, __float128, __complex128, cimag) \
    MANYHANDS_QUAD_1(F, __float128, __complex128, creal) \
    MANYHANDS_QUAD_1(F, int, __float128, ilogb) MANYHANDS_QUAD_1(F, long, __float128, lrint) \
    MANYHANDS_QUAD_1(F, long, __float128, lround) \
    MANYHANDS_QUAD_1(F, long long, __float128, llrint) \
    MANYHANDS_QUAD_1(F, long long, __float128, llround) \
    F(__float128, nan, (const char *text), (text)) \
    F(__float128, fma, (__float128 x, __float128 y, __float128 z), (x, y, z)) \
    F(__float128, frexp, (__float128 x, int *n), (x, n)) \
    F(__float128, ldexp, (__float128 x, int n), (x, n)) \
    F(__float128, scalbn, (__float128 x, int n), (x, n)) \
    F(__float128, scalbln, (__float128 x, long n), (x, n)) \
    F(__float128, modf, (__float128 x, __float128 *y), (x, (long double *)y)) \
    F(__float128, remquo, (__float128 x, __float128 y, int *n), (x, y, n)) \
    F(__complex128, cpow, (__complex128 x, __complex128 y), (x, y))

#define MANYHANDS_QUAD_DECLARE(result, name, parameters, arguments) result name##q parameters;
MANYHANDS_QUAD_FUNCTIONS(MANYHANDS_QUAD_DECLARE)

int isinfq(__float128), isnanq(__float128), finiteq(__float128), signbitq(__float128);
int issignalingq(__float128);
void sincosq(__float128, __float128 *sine, __float128 *cosine);
__complex128 cexpiq(__float128), clog10q(__complex128);
__float128 strtoflt128(const char *text, char **end);
int quadmath_snprintf(char *text, size_t size, const char *format, ...);

#ifdef __cplusplus
}
#endif
#endif

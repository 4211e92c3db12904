/* <quadmath.h>, on the functions for `long double`. */
#include <complex.h>
#include <math.h>
#include <quadmath.h>
#include <stdarg.h>
#include <stdio.h>

#include "ours.h"

#define DEFINE(result, name, parameters, arguments)                                                \
    OURS result name##q parameters { return name##l arguments; }
MANYHANDS_QUAD_FUNCTIONS(DEFINE)

OURS int isinfq(__float128 x) { return __builtin_isinf_sign(x); }
OURS int isnanq(__float128 x) { return __builtin_isnan(x); }
OURS int issignalingq(__float128 x) { return __builtin_issignaling(x); }
OURS int finiteq(__float128 x) { return __builtin_isfinite(x); }
OURS int signbitq(__float128 x) { return __builtin_signbit(x) != 0; }

OURS void sincosq(__float128 x, __float128 *sine, __float128 *cosine) {
    *sine = sinl(x);
    *cosine = cosl(x);
}

OURS __complex128 cexpiq(__float128 x) { return CMPLXL(cosl(x), sinl(x)); }
OURS __complex128 clog10q(__complex128 z) { return clogl(z) * M_LOG10El; }
OURS __float128 strtoflt128(const char *text, char **end) { return strtold(text, end); }

/* Our printf knows the modifier `Q`, as glibc's does once GCC's library is linked. */
OURS int quadmath_snprintf(char *text, size_t size, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(text, size, format, arguments);
    va_end(arguments);
    return length;
}

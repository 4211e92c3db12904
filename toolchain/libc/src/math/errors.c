/* musl's exp, exp2, log, log2 and pow make their exceptional results with these functions, which
 * here also set errno as glibc does. A program sees that reliably only with -fmath-errno. */
#include <math.h>
#include <stdint.h>

#include "../ours.h"

static double range_error(uint32_t is_negative, double magnitude) {
    errno = ERANGE;
    return is_negative ? -magnitude : magnitude;
}

static double invalid(double x) {
    if (isnan(x)) return x;
    errno = EDOM;
    return NAN;
}

OURS double __math_oflow(uint32_t is_negative) { return range_error(is_negative, INFINITY); }
OURS float __math_oflowf(uint32_t is_negative) { return range_error(is_negative, INFINITY); }
OURS double __math_uflow(uint32_t is_negative) { return range_error(is_negative, 0); }
OURS float __math_uflowf(uint32_t is_negative) { return range_error(is_negative, 0); }
OURS double __math_divzero(uint32_t is_negative) { return range_error(is_negative, INFINITY); }
OURS float __math_divzerof(uint32_t is_negative) { return range_error(is_negative, INFINITY); }
OURS double __math_invalid(double x) { return invalid(x); }
OURS float __math_invalidf(float x) { return invalid(x); }

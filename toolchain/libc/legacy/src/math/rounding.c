/* Rounding to a long, which has 32 bits here. A result that needs Linux's 64 bits is reported, and
 * keeps its low bits. NaN and larger values give 0, the low bits of x86's result. */
#include <math.h>

#include "../ours.h"

static long to_long(double integer) {
    if (integer >= -0x1p31 && integer < 0x1p31) return (long)integer;
    STUB("lround, lrint: the result does not fit into a long, which has 32 bits here");
    return fabs(integer) < 0x1p63 ? (long)(long long)integer : 0;
}

OURS long lround(double x) { return to_long(round(x)); }
OURS long lroundf(float x) { return to_long(roundf(x)); }
OURS long lroundl(long double x) { return to_long((double)roundl(x)); }
OURS long lrint(double x) { return to_long(rint(x)); }
OURS long lrintf(float x) { return to_long(rintf(x)); }
OURS long lrintl(long double x) { return to_long((double)rintl(x)); }

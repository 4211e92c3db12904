/* Old names of math functions that glibc still has. */
#include <math.h>

#include "../ours.h"

OURS int isnanf(float x) { return isnan(x); }
OURS int isnanl(long double x) { return isnan(x); }
OURS int isinff(float x) { return __builtin_isinf_sign(x); }
OURS int isinfl(long double x) { return __builtin_isinf_sign(x); }
OURS int finitel(long double x) { return isfinite(x); }
OURS double gamma(double x) { return lgamma(x); }
OURS float gammaf(float x) { return lgammaf(x); }

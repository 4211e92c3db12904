/* musl's `remquol` takes the low half of the divisor from the dividend. `remainderl` calls this. */
#include "binary128.h"

OURS long double remquol(long double x, long double y, int *quotient) {
    long double divisor = fabsl(y), rest = fmodl(fabsl(x), 8 * divisor);
    /* Like glibc's, the quotient has three bits before it is rounded. Each step is exact. */
    int bits = 0;
    for (int bit = 4; bit > 0; bit /= 2) {
        if (rest >= bit * divisor) rest -= bit * divisor, bits += bit;
    }
    if (rest > divisor - rest || (rest == divisor - rest && bits % 2)) rest -= divisor, bits++;
    *quotient = !signbit(x) == !signbit(y) ? bits : -bits;
    return signbit(x) ? -rest : rest;
}

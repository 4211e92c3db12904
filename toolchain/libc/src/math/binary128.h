/* Shared by the long double functions. long double is IEEE binary128 here, for which musl computes
 * most transcendental functions in double precision, and so with a double's exponent range. */
#ifndef BINARY128_H
#define BINARY128_H
#include <float.h>
#include <math.h>

#include "../ours.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static inline long double domain_error(void) {
    errno = EDOM;
    return NAN;
}

/* Sets ERANGE if `result`, which is mathematically finite and not zero, has left the range. */
static inline long double range_checked(long double result) {
    if (isinf(result) || result == 0) errno = ERANGE;
    return result;
}

/* The polynomial with these coefficients, lowest degree first. */
static inline long double horner(long double x, const long double *coefficients, int count,
                                 long double tail) {
    while (count-- > 0) tail = tail * x + coefficients[count];
    return tail;
}

/* Rounds to x87's 64-bit significand if that changes the value by less than 2^-96 of it, which is
 * the error bound of the callers. Results that are exact on x87, like powl(10, 15), are then exact
 * here, and survive truncation to an integer. */
static inline long double snap_to_exact(long double x) {
    const unsigned __int128 window = 1 << 16, extra_bits = (1ULL << 49) - 1;
    union {
        long double value;
        unsigned __int128 bits;
    } number = {x};
    number.bits += window;
    if ((number.bits & extra_bits) >= 2 * window || !isnormal(x)) return x;
    number.bits &= ~extra_bits;
    return number.value;
}
#endif

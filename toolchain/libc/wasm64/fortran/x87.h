/* Converts REAL(10) between binary128, which the sandbox uses, and the format of x86-64. */
#ifndef X87_H
#define X87_H
#include <stdint.h>

/* x87 has 64 bits of significand, with an explicit leading bit, and binary128 has 112 without. */
enum { X87_BITS = 64, BINARY128_BITS = 112, EXTRA_BITS = BINARY128_BITS - (X87_BITS - 1) };
enum { EXPONENT_MASK = 0x7fff };

static inline __uint128_t to_x87(__uint128_t bits) {
    /* Rounds to nearest, with ties to even. */
    bits += (1ul << (EXTRA_BITS - 1)) - 1 + (bits >> EXTRA_BITS & 1);
    __uint128_t top = bits >> BINARY128_BITS;
    uint64_t leading_bit = (top & EXPONENT_MASK) != 0 ? INT64_MIN : 0;
    return top << X87_BITS | leading_bit | (bits >> EXTRA_BITS & INT64_MAX);
}

static inline __uint128_t from_x87(__uint128_t bits) {
    return bits >> X87_BITS << BINARY128_BITS | (bits & INT64_MAX) << EXTRA_BITS;
}
#endif

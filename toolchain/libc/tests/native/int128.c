// 128-bit integers, whose division is in clang's runtime library.
#include <stdio.h>

int main(void) {
    volatile unsigned long long a = 0xfedcba9876543210, modulus = 0xffffffffffffffc5;
    volatile __int128 negative = -(__int128)a * 1000003;
    printf("%llu\n", (unsigned long long)((unsigned __int128)a * a % modulus));
    printf("%lld %lld\n", (long long)(negative % 999983),
           (long long)(negative / (__int128)modulus));
}

// SSE4.1 operations that are composed of several instructions here.
// flags: -msse4.1
#include <smmintrin.h>
#include <stdio.h>
#include <string.h>

/* The vector headers leave these names free, and <stdbool.h> usable. */
typedef enum { false, true } bool;
#include <stdbool.h>
_Static_assert(sizeof(bool) == 1, "it is the standard type now");

#define SHOW(expression)                                                                           \
    do {                                                                                           \
        __typeof__(expression) result = expression;                                                \
        unsigned words[4] = {0};                                                                   \
        memcpy(words, &result, sizeof result);                                                     \
        printf("%s: %x %x %x %x\n", #expression, words[0], words[1], words[2], words[3]);          \
    } while (0)

int main(void) {
    volatile __m128 a = {1e8f, 1.5f, -1e8f, 0.3f}, b = {-1.25f, 3, 1, 7};
    volatile __m128d c = {0.1, -2.5}, d = {2.5, 1e-3};
    volatile __m128i e = _mm_setr_epi16(-129, 9, 4, 700, 4, -1, 5, 8), f = _mm_set1_epi16(5);
    SHOW(_mm_dp_ps(a, b, 0xf5));
    SHOW(_mm_dp_ps(a, b, 0xa2));
    SHOW(_mm_dp_pd(c, d, 0x31));
    SHOW(_mm_dp_pd(c, d, 0x23));
    SHOW(_mm_insert_ps(a, b, 0xd4));
    SHOW(_mm_floor_ss(a, b));
    SHOW(_mm_ceil_sd(c, d));
    SHOW(_mm_minpos_epu16(e));
    SHOW(_mm_cvtepi8_epi64(e));
    SHOW(_mm_cvtepu8_epi64(e));
    SHOW(_mm_testnzc_si128(e, f));
}

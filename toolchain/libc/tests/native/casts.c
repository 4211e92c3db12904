// only: -m64
/* Floats that do not fit the integer type. C leaves the result open, and x86 has fixed rules. */
#include <math.h>
#include <stdio.h>

#define SHOW_CASTS(x)                                                                              \
    printf("%d %d %d %d %d %u %ld %lu\n", (signed char)x, (unsigned char)x, (short)x,              \
           (unsigned short)x, (int)x, (unsigned)x, (long)x, (unsigned long)x)

int main(void) {
    static const double values[] = {
        0.5, -1.5, 300, -70000, 2147483647.5, -2147483648.5, 0x1p31, 5e9, -5e9, 0x1p63, -0x1p63,
        1e19, 0x1p64, 1e30, -1e30, INFINITY, -INFINITY, NAN};
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        volatile double precise = values[i];
        volatile float rough = precise;
        SHOW_CASTS(precise), SHOW_CASTS(rough);
    }
    SHOW_CASTS(1e30), SHOW_CASTS(-1.0), SHOW_CASTS(300.0f), SHOW_CASTS(-INFINITY);
}

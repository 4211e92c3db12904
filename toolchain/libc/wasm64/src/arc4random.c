/* BSD's unseeded random numbers. */
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

#include "ours.h"

OURS void arc4random_buf(void *into, size_t size) { getrandom(into, size, 0); }

OURS uint32_t arc4random(void) {
    uint32_t number;
    arc4random_buf(&number, sizeof number);
    return number;
}

OURS uint32_t arc4random_uniform(uint32_t bound) {
    if (bound < 2) return 0;
    /* The lowest 2^32 mod `bound` numbers would make small results more likely. */
    uint32_t number;
    while ((number = arc4random()) < -bound % bound) {}
    return number % bound;
}

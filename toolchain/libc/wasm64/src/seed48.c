/* Seeding undoes `lcong48`, which musl omits. */
#include <stdlib.h>
#include <string.h>

#include "ours.h"

OURS unsigned short *seed48(unsigned short seed[3]) {
    /* musl's state, followed by its multiplier and its addend. */
    extern unsigned short __seed48[7];
    static unsigned short previous[3];
    unsigned short parameters[] = {seed[0], seed[1], seed[2], 0xe66d, 0xdeec, 5, 11};
    memcpy(previous, __seed48, sizeof previous);
    lcong48(parameters);
    return previous;
}

// Copies, fills, compares and searches at all short lengths, alignments and overlaps.
#include <stdio.h>
#include <string.h>

enum { SIZE = 400, MIDDLE = 100 };
static char first[SIZE], second[SIZE];
static unsigned sum;

static void mix(long value) { sum = sum * 31 + (unsigned)value; }

static void mix_and_reset(void) {
    for (int i = 0; i < SIZE; i++) mix(first[i]), first[i] = second[i] = (char)(1 + i % 251);
}

int main(void) {
    for (volatile size_t size = 0; size < 140; size++) {
        for (int start = MIDDLE - 70; start < MIDDLE + 70; start++) {
            char *at = first + start;
            memmove(at, first + MIDDLE, size), mix_and_reset();
            memcpy(at, second + MIDDLE, size), mix_and_reset();
            memset(at, 3 * start, size), mix_and_reset();
            char *found = memchr(at, 256 + 130, size);
            mix(found == NULL ? -1 : found - at);
            first[130] = (char)(2 * start), first[131] = 1;
            int order = memcmp(at, second + start, size);
            mix((order > 0) - (order < 0));
            at[-1] = at[size] = '\0';
            mix((long)strlen(at)), mix_and_reset();
        }
        printf("%zu %u\n", size, sum);
    }
}

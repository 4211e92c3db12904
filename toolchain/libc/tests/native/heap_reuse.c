// Blocks of random sizes keep their contents while others are freed, resized and reused.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { BLOCKS = 256 };

int main(void) {
    static unsigned char *blocks[BLOCKS];
    static size_t sizes[BLOCKS];
    unsigned sum = 0;
    for (int round = 0; round < 100000; round++) {
        int i = rand() % BLOCKS;
        for (size_t at = 0; at < sizes[i]; at++) sum = sum * 31 + blocks[i][at];
        sizes[i] = 1 + rand() % (round % 999 == 0 ? 200000 : round % 2 ? 1200 : 60);
        if (round % 5 == 0) {
            blocks[i] = realloc(blocks[i], sizes[i]);
        } else {
            free(blocks[i]);
            blocks[i] = round % 5 == 1 ? calloc(1, sizes[i]) : malloc(sizes[i]);
        }
        if (round % 5 != 1) memset(blocks[i], round, sizes[i]);
    }
    // Each of these blocks starts in used memory, and ends in new memory.
    for (size_t size = 1 << 18; size < 1 << 24; size = 2 * size + 8) {
        volatile unsigned char *block = calloc(size, 1);
        for (size_t at = 0; at < size; at++) sum += block[at]++;
        free((void *)block);
    }
    printf("%u\n", sum);
}

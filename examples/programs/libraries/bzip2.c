#include <bzlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char text[300000], packed[sizeof text], unpacked[sizeof text];

int main(void) {
    unsigned packed_size = sizeof packed, size = sizeof unpacked;
    for (size_t at = 0; at < sizeof text; at++) text[at] = "ACGT"[rand() % 4];
    if (BZ2_bzBuffToBuffCompress(packed, &packed_size, text, sizeof text, 1, 0, 0)) return 1;
    if (BZ2_bzBuffToBuffDecompress(unpacked, &size, packed, packed_size, 0, 0)) return 2;
    fwrite(packed, 1, packed_size, stdout);
    return memcmp(text, unpacked, sizeof text) != 0;
}

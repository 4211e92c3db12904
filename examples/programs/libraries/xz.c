#include <lzma.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint8_t text[300000], packed[sizeof text], unpacked[sizeof text];

int main(void) {
    size_t packed_size = 0, consumed = 0, size = 0;
    uint64_t memory = UINT64_MAX;
    for (size_t at = 0; at < sizeof text; at++) text[at] = "ACGT"[rand() % 4];
    if (lzma_easy_buffer_encode(3, LZMA_CHECK_CRC64, NULL, text, sizeof text, packed, &packed_size,
                                sizeof packed) != LZMA_OK) return 1;
    if (lzma_stream_buffer_decode(&memory, 0, NULL, packed, &consumed, packed_size, unpacked, &size,
                                  sizeof unpacked) != LZMA_OK) return 2;
    fwrite(packed, 1, packed_size, stdout);
    return memcmp(text, unpacked, sizeof text) != 0;
}

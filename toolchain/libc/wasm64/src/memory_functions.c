/* The functions of <string.h> that dominate profiles. musl's versions work on bytes or words. */
#include <stdint.h>
#include <wasm_simd128.h>

#include "ours.h"

enum { VECTOR = sizeof(v128_t) };

/* These three compile to bulk memory instructions. */
OURS void *memcpy(void *to, const void *from, size_t size) {
    return __builtin_memmove(to, from, size);
}
OURS void *memmove(void *to, const void *from, size_t size) {
    return __builtin_memmove(to, from, size);
}
OURS void *memset(void *to, int byte, size_t size) { return __builtin_memset(to, byte, size); }

OURS int memcmp(const void *first, const void *second, size_t size) {
    const unsigned char *a = first, *b = second;
    for (; size >= sizeof(uint64_t); a += 8, b += 8, size -= 8) {
        uint64_t x, y;
        __builtin_memcpy(&x, a, 8), __builtin_memcpy(&y, b, 8);
        if (x == y) continue;
        size_t at = __builtin_ctzll(x ^ y) / 8;
        return a[at] - b[at];
    }
    for (; size > 0; a++, b++, size--) {
        if (*a != *b) return *a - *b;
    }
    return 0;
}

/* One bit for each byte of an aligned block, which never crosses the end of the memory. */
static unsigned matches(uintptr_t block, int byte) {
    return wasm_i8x16_bitmask(wasm_i8x16_eq(*(const v128_t *)block, wasm_i8x16_splat(byte)));
}

/* The offset of the first `byte`, or one that is at least `size`. */
__attribute__((always_inline)) static size_t find(uintptr_t start, int byte, size_t size) {
    size_t skipped = start % VECTOR, offset = VECTOR - skipped;
    unsigned found = matches(start - skipped, byte) >> skipped;
    if (found != 0) return __builtin_ctz(found);
    for (; offset < size; offset += VECTOR) {
        found = matches(start + offset, byte);
        if (found != 0) return offset + __builtin_ctz(found);
    }
    return offset;
}

OURS size_t strlen(const char *text) { return find((uintptr_t)text, '\0', SIZE_MAX); }

OURS void *memchr(const void *memory, int byte, size_t size) {
    size_t offset = size == 0 ? 0 : find((uintptr_t)memory, byte, size);
    return offset < size ? (char *)memory + offset : NULL;
}

/* glibc's extensions of `malloc`. */
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "ours.h"

enum { WASM_PAGE = 65536 };

OURS void *memalign(size_t alignment, size_t size) {
    if (alignment > SIZE_MAX / 2 + 1) return refuse_pointer(EINVAL);
    size_t power_of_two = sizeof(void *);
    while (power_of_two < alignment) power_of_two *= 2;
    void *memory = NULL;
    int error = posix_memalign(&memory, power_of_two, size);
    return error == 0 ? memory : refuse_pointer(error);
}
OURS void *valloc(size_t size) { return memalign(getpagesize(), size); }

/* Tuning changes no result, and a module cannot give memory back. */
OURS int mallopt(int parameter, int value) { return 1; }
OURS int malloc_trim(size_t padding) { return 0; }

OURS struct mallinfo2 mallinfo2(void) {
    extern char __heap_base[];
    STUB("mallinfo: counts freed memory as used");
    size_t heap = __builtin_wasm_memory_size(0) * WASM_PAGE - (size_t)__heap_base;
    return (struct mallinfo2){.arena = heap, .uordblks = heap};
}
OURS struct mallinfo mallinfo(void) {
    int heap = mallinfo2().arena;
    return (struct mallinfo){.arena = heap, .uordblks = heap};
}

/* Atomic operations on objects of any size, which GCC has in libatomic. */
#include <stdbool.h>
#include <string.h>

#include "../ours.h"

/* The names are built into the compiler, so they can only be given as labels. */
bool is_lock_free(size_t size, void *at) __asm__("__atomic_is_lock_free");
void load(size_t size, void *at, void *into, int order) __asm__("__atomic_load");
void store(size_t size, void *at, void *value, int order) __asm__("__atomic_store");
void exchange(size_t size, void *at, void *value, void *old, int order)
    __asm__("__atomic_exchange");
bool compare_exchange(size_t size, void *at, void *expected, void *value, int success, int failure)
    __asm__("__atomic_compare_exchange");

OURS bool is_lock_free(size_t size, void *at) { return true; }
OURS void load(size_t size, void *at, void *into, int order) { memcpy(into, at, size); }
OURS void store(size_t size, void *at, void *value, int order) { memcpy(at, value, size); }

OURS void exchange(size_t size, void *at, void *value, void *old, int order) {
    /* `value` and `old` may be the same object. */
    for (size_t i = 0; i < size; i++) {
        char byte = ((char *)at)[i];
        ((char *)at)[i] = ((char *)value)[i];
        ((char *)old)[i] = byte;
    }
}

OURS bool compare_exchange(size_t size, void *at, void *expected, void *value, int success,
                           int failure) {
    bool is_equal = memcmp(at, expected, size) == 0;
    if (is_equal) memcpy(at, value, size);
    else memcpy(expected, at, size);
    return is_equal;
}

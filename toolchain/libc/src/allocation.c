/* Reports the first allocation that fails. Linux overcommits, so there it would have succeeded. */
#include <stdint.h>
#include <stdlib.h>

#include "ours.h"

static void *report_failure(unsigned long long size) {
    static char is_reported;
    if (!is_reported) {
        is_reported = 1;
        manyhands_report("memory", size >> 32 == 0 ? "an allocation returned NULL"
                                                   : "an allocation returned NULL, as it is larger "
                                                     "than the 4 GiB that a program can use");
        manyhands_end_if_strict();
    }
    return refuse_pointer(ENOMEM);
}

void *__real_malloc(size_t size);
OURS void *__wrap_malloc(size_t size) {
    void *memory = __real_malloc(size);
    return memory != NULL || size == 0 ? memory : report_failure(size);
}

void *__real_calloc(size_t count, size_t size);
OURS void *__wrap_calloc(size_t count, size_t size) {
    void *memory = __real_calloc(count, size);
    if (memory != NULL || count == 0 || size == 0) return memory;
    return report_failure((unsigned long long)count * size);
}

/* Like glibc, a size of 0 frees the memory. */
void *__real_realloc(void *old, size_t size);
OURS void *__wrap_realloc(void *old, size_t size) {
    if (old != NULL && size == 0) return free(old), NULL;
    void *memory = __real_realloc(old, size);
    return memory != NULL || size == 0 ? memory : report_failure(size);
}

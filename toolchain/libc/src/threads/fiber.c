/* The stacks of threads: see `fiber.h`. */
#include "fiber.h"

#include <stdlib.h>

#include "../ours.h"

/* The margin lies below the limit, for leaf functions and for the report of an overflow. */
enum { ALIGNMENT = 16, MARGIN_BYTES = 4 << 10, STACK_BYTES_MIN = 128 << 10 };

extern char __stack_low[], __stack_high[];

static unsigned stacks;

/* Linux gives each thread 8 MiB, but here unused stack counts against the unit's memory. */
static size_t default_bytes(void) {
    if (stacks < 3) return (size_t)(__stack_high - __stack_low);
    return stacks < 32 ? 1 << 20 : STACK_BYTES_MIN;
}

void manyhands_fiber_create(struct fiber *fiber, size_t stack_bytes) {
    size_t bytes = stack_bytes == 0 ? default_bytes() : stack_bytes;
    if (bytes < STACK_BYTES_MIN) bytes = STACK_BYTES_MIN;
    char *memory;
    for (;; bytes /= 2) {
        if (bytes < STACK_BYTES_MIN) manyhands_give_up("no memory is left for a thread", "");
        bytes -= bytes % ALIGNMENT;
        memory = aligned_alloc(ALIGNMENT, bytes);
        if (memory != NULL) break;
    }
    *fiber = (struct fiber){(uintptr_t)memory + bytes, (uintptr_t)memory + MARGIN_BYTES, 0};
    stacks++;
}

void manyhands_fiber_destroy(struct fiber *fiber) {
    free((char *)(uintptr_t)fiber->stack_limit - MARGIN_BYTES);
    stacks--;
}

static void report_overflow(void) {
    manyhands_give_up("a thread's stack is full: use fewer threads, "
                      "or request a larger stack with ", "pthread_attr_setstacksize");
}

/* Placeholders, for a module that `manyhands cc` did not link. */
void manyhands_fiber_resume(uint32_t fiber_address) {
    manyhands_give_up("a program with threads must be linked with `manyhands cc`", "");
}
void manyhands_fiber_suspend(void) {}

/* The linker would wrap exported functions, so their pointers are exported instead. */
void *const manyhands_fiber_functions[] = {manyhands_fiber_suspend, manyhands_fiber_resume,
                                           manyhands_fiber_main, report_overflow};
__asm__(".export_name manyhands_fiber_functions, manyhands_fiber_functions");

/* Copies of the thread-local variables. `manyhands cc` makes `__tls_base` mutable and sets
 * `__tls_size` after linking: see `toolchain/passes/src/link/serial.rs`. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "../ours.h"
#include "local.h"

#ifdef __wasm_atomics__
__asm__(".globl __tls_size\n"
        ".export_name __tls_size, __tls_size\n"
        ".globaltype __tls_size, " POINTER_TYPE ", immutable\n"
        "__tls_size:\n");

enum { ALIGNMENT = 4096 };

/* The main thread uses the linker's segment itself, so its initial values are saved first. */
static void *initial;

static void *copy_of(const void *locals) {
    size_t size = __builtin_wasm_tls_size();
    void *copy = aligned_alloc(ALIGNMENT, size);
    if (copy == NULL) manyhands_give_up("no memory is left for a thread", "");
    return memcpy(copy, locals, size);
}

__attribute__((__constructor__(100))) static void save_initial_values(void) {
    initial = copy_of(__builtin_wasm_tls_base());
}

void *manyhands_new_locals(void) { return copy_of(initial); }

/* Not inlined: a caller that uses such variables assumes that their address stays the same. */
__attribute__((__noinline__)) void *manyhands_switch_locals(void *locals) {
    void *previous;
    __asm__ volatile("global.get __tls_base\n"
                     "local.set %0\n"
                     "local.get %1\n"
                     "global.set __tls_base"
                     : "=&r"(previous)
                     : "r"(locals)
                     : "memory");
    return previous;
}
#else
void *manyhands_new_locals(void) {
    STUB("pthread_create: threads share thread-local variables; build with clang 20 or newer");
    return NULL;
}
void *manyhands_switch_locals(void *locals) { return locals; }
#endif

/* `sbrk` by any amount. wasi-libc's aborts unless it grows by whole WebAssembly pages. */
#include <errno.h>
#include <stdint.h>

#include "ours.h"

enum { WASM_PAGE = 65536 };

void *__real_sbrk(intptr_t);
OURS void *__wrap_sbrk(intptr_t increment) {
    /* Bytes between the break and `end`, which was the end of memory after the last call. */
    static uintptr_t spare, end;
    if (end != (uintptr_t)__real_sbrk(0)) spare = 0, end = (uintptr_t)__real_sbrk(0);
    uintptr_t previous = end - spare;
    if (increment > 0 && (uintptr_t)increment > spare) {
        uintptr_t growth = (increment - spare + WASM_PAGE - 1) & -WASM_PAGE;
        if (growth > INTPTR_MAX || __real_sbrk(growth) == (void *)-1) {
            return errno = ENOMEM, (void *)-1;
        }
        spare += growth, end += growth;
    }
    spare -= increment;
    return (void *)previous;
}

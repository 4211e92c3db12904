/* The entry point of a command. */
#include <stdlib.h>

#include "environment.h"
#include "ours.h"

void __wasm_call_ctors(void);
int __main_void(void);

/* Defined in programs that can throw: see `cxx/unwind.cc`. */
OURS void *manyhands_call_or_terminate(void *(*function)(void *), void *argument);

static void *run(void *unused) {
    __wasm_call_ctors();
    exit(__main_void());
}

__attribute__((__export_name__("_start"))) void _start(void) {
    manyhands_read_environment();
    if (manyhands_call_or_terminate != NULL) manyhands_call_or_terminate(run, NULL);
    run(NULL);
}

/* The entry point of a step program. */
#include "environment.h"

void __wasm_call_ctors(void);

__attribute__((__export_name__("_initialize"))) void _initialize(void) {
    manyhands_read_environment();
    __wasm_call_ctors();
}

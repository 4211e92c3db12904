/* Call stacks that can be suspended and resumed.
 *
 * WebAssembly cannot switch stacks. After linking, the pass `link/serial/fibers.rs` rewrites
 * every function that can reach `manyhands_fiber_suspend`, so that it saves and restores its
 * frame. It also writes the bodies of that function and of `manyhands_fiber_resume`. */
#ifndef FIBER_H
#define FIBER_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The generated code knows the order of the fields. It uses 32-bit addresses with either ABI. */
struct fiber {
    uint32_t stack_pointer, stack_limit;
    /* The end of the saved frames; 0 before the first run. */
    uint32_t cursor;
};

/* Allocates a stack. A size of 0 is the default. */
void manyhands_fiber_create(struct fiber *fiber, size_t stack_bytes);
void manyhands_fiber_destroy(struct fiber *fiber);

/* Runs `manyhands_fiber_main`, or continues it, until it returns or suspends. */
void manyhands_fiber_resume(uint32_t fiber_address);
void manyhands_fiber_main(void);

/* Returns from the innermost `manyhands_fiber_resume`. It does nothing while a frame of the fiber
 * holds an exception, as in a destructor during unwinding. */
void manyhands_fiber_suspend(void);
#endif

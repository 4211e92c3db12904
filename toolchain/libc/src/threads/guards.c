/* The initialisation of static variables. libc++abi's version without threads ends the program if
 * a second thread arrives while the first one waits inside the initialiser. */
#include <stdbool.h>

#include "../ours.h"

#pragma weak manyhands_wait_for_change

/* Compiled code tests the first byte itself. */
struct guard {
    bool is_done, is_running;
};

OURS int __cxa_guard_acquire(struct guard *guard) {
    while (guard->is_running) {
        if (manyhands_wait_for_change == NULL) {
            manyhands_give_up("deadlock: a static variable is used in its own initialiser", "");
        }
        manyhands_wait_for_change("a static variable's initialiser", &guard->is_running);
    }
    return guard->is_running = !guard->is_done;
}

OURS void __cxa_guard_release(struct guard *guard) { *guard = (struct guard){.is_done = true}; }
OURS void __cxa_guard_abort(struct guard *guard) { guard->is_running = false; }

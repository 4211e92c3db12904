/* Calls `std::terminate` for an exception that leaves `main`. */
#include "../ours.h"

/* Null in a program without handlers: see `catch.cc`. */
OURS void *manyhands_call_or_terminate(void *(*function)(void *), void *argument);

static void *call(void *entry) { return (void *)((int (*)(void))entry)(); }

static int guarded(int (*entry)(void)) {
    if (manyhands_call_or_terminate == NULL) return entry();
    return (int)manyhands_call_or_terminate(call, (void *)entry);
}

/* The start code of older C libraries calls the first, and that of newer ones the second. */
int __real___original_main(void), __real___main_void(void);
int __wrap___original_main(void) { return guarded(__real___original_main); }
int __wrap___main_void(void) { return guarded(__real___main_void); }

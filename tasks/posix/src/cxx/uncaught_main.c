/* Calls `std::terminate` for an exception that leaves `main`. */
#include "../ours.h"

/* Null in a program without handlers: see `catch.cc`. */
OURS void *manyhands_call_or_terminate(void *(*function)(void *), void *argument);

int __real___original_main(void);

static void *call_main(void *status) {
    *(int *)status = __real___original_main();
    return NULL;
}

int __wrap___original_main(void) {
    if (manyhands_call_or_terminate == NULL) return __real___original_main();
    int status;
    manyhands_call_or_terminate(call_main, &status);
    return status;
}

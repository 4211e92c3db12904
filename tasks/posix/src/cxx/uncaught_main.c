/* Calls `std::terminate` for an exception that leaves `main`. */
#include "../ours.h"

/* Null in a program without handlers: see `catch.cc`. */
OURS int manyhands_call_or_terminate(int (*function)(void));

int __real___original_main(void);

int __wrap___original_main(void) {
    if (manyhands_call_or_terminate == NULL) return __real___original_main();
    return manyhands_call_or_terminate(__real___original_main);
}

// Debian's libc++abi for WASI has no exceptions. NumPy is patched to avoid those that it expects,
// so one that is thrown all the same is a defect, and ends the program with a message.

#include <stdio.h>
#include <stdlib.h>

_Noreturn static void give_up(void) {
    fputs("NumPy threw a C++ exception, which this runtime cannot catch\n", stderr);
    _Exit(1);
}

void *__cxa_allocate_exception(size_t size) {
    give_up();
}

void __cxa_throw(void *exception, void *type, void *destructor) {
    give_up();
}

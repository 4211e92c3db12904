// Debian's libc++abi for WASI has no exceptions. NumPy is patched to avoid those that it expects,
// so any exception is a bug, and terminates the program with a message.

#include <stdio.h>
#include <stdlib.h>

_Noreturn static void fail(void) {
    fputs("NumPy threw a C++ exception, which this runtime cannot catch\n", stderr);
    _Exit(1);
}

void *__cxa_allocate_exception(size_t size) {
    fail();
}

void __cxa_throw(void *exception, void *type, void *destructor) {
    fail();
}

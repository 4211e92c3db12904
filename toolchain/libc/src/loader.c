/* Shared libraries and backtraces. A module can neither load code nor inspect its stack. */
#include <dlfcn.h>
#include <execinfo.h>
#include <stdlib.h>

#include "ours.h"

static char no_libraries[] = "shared libraries are not supported on the grid";
static char *last_error;

OURS void *dlopen(const char *path, int flags) {
    STUB("dlopen: fails, as the grid has no shared libraries; link statically");
    last_error = no_libraries;
    return NULL;
}
OURS void *dlsym(void *restrict library, const char *restrict name) {
    STUB("dlsym: finds no symbol");
    last_error = no_libraries;
    return NULL;
}
OURS int dlclose(void *library) { return last_error = no_libraries, -1; }
OURS char *dlerror(void) {
    char *error = last_error;
    last_error = NULL;
    return error;
}
OURS int dladdr(const void *address, Dl_info *into) {
    STUB("dladdr: finds no symbol");
    return 0;
}

OURS int backtrace(void **frames, int size) {
    STUB("backtrace: finds no frames");
    return 0;
}
OURS char **backtrace_symbols(void *const *frames, int count) { return calloc(1, sizeof(char *)); }
OURS void backtrace_symbols_fd(void *const *frames, int count, int descriptor) {}

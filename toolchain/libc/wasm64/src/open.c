/* `open` for callers that create a file and omit its mode. musl would read it at address 0. */
#include <fcntl.h>
#include <stdarg.h>

#include "ours.h"
#include "system_calls.h"

static int open_with(int at, const char *path, int flags, va_list *rest) {
    mode_t mode = HAS_ARGUMENTS(*rest) ? va_arg(*rest, mode_t) : 0666;
    long result = manyhands_sys_openat(at, path, flags, mode);
    return result < 0 ? refuse(-result) : result;
}

OURS int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int result = open_with(AT_FDCWD, path, flags, &rest);
    va_end(rest);
    return result;
}

OURS int openat(int at, const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int result = open_with(at, path, flags, &rest);
    va_end(rest);
    return result;
}

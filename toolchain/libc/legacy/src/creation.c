/* `open` and `mkdir` that honor their mode argument.
 *
 * Our headers give these functions other symbols. The linker's --wrap is not used, because it would
 * also redirect a program's variable named `open`. */
#include <fcntl.h>
#include <stdarg.h>
#include <sys/stat.h>

#include "ours.h"
#include "permissions.h"

int libc_openat(int, const char *, int, ...) __asm__("openat");
int libc_mkdirat(int, const char *, mode_t) __asm__("mkdirat");

static int open_with(int at, const char *path, int flags, mode_t mode) {
    manyhands_requested_mode = mode;
    int descriptor = libc_openat(at, path, flags);
    manyhands_requested_mode = NO_MODE;
    return descriptor;
}

/* On WebAssembly, the list is a null pointer if the caller has omitted the mode. */
static mode_t mode_argument(int flags, va_list rest) {
    return (flags & O_CREAT) && rest != NULL ? va_arg(rest, mode_t) : NO_MODE;
}

OURS int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = mode_argument(flags, rest);
    va_end(rest);
    return open_with(AT_FDCWD, path, flags, mode);
}
OURS int openat(int at, const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = mode_argument(flags, rest);
    va_end(rest);
    return open_with(at, path, flags, mode);
}
OURS int creat(const char *path, mode_t mode) {
    return open_with(AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

OURS int mkdirat(int at, const char *path, mode_t mode) {
    manyhands_requested_mode = mode;
    int result = libc_mkdirat(at, path, mode);
    manyhands_requested_mode = NO_MODE;
    return result;
}
OURS int mkdir(const char *path, mode_t mode) { return mkdirat(AT_FDCWD, path, mode); }

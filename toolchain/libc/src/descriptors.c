/* `dup`, `fcntl` and file locks. */
#include "descriptors.h"

#include <fcntl.h>
#include <stdarg.h>
#include <sys/file.h>
#include <unistd.h>

static int duplicate(int from, int minimum, bool close_on_exec) {
    if (file_of(from) == NULL) return refuse(EBADF);
    if ((unsigned)minimum >= DESCRIPTORS_MAX) return refuse(EINVAL);
    int to = manyhands_free_descriptor(minimum);
    if (to < 0) return refuse(EMFILE);
    manyhands_set_descriptor(to, file_of(from), close_on_exec);
    return to;
}

static int replace(int from, int to, bool close_on_exec) {
    if (file_of(from) == NULL || (unsigned)to >= DESCRIPTORS_MAX) return refuse(EBADF);
    if (from != to) manyhands_set_descriptor(to, file_of(from), close_on_exec);
    return to;
}

OURS int dup(int from) { return duplicate(from, 0, false); }
OURS int dup2(int from, int to) { return replace(from, to, false); }
OURS int dup3(int from, int to, int flags) {
    if (from == to || (flags & ~O_CLOEXEC) != 0) return refuse(EINVAL);
    return replace(from, to, flags != 0);
}

OURS void closefrom(int first) {
    for (int number = first < 0 ? 0 : first; number < DESCRIPTORS_MAX; number++) {
        manyhands_set_descriptor(number, NULL, false);
    }
}

/* No other process can hold a lock, so every lock is granted. */
OURS int flock(int number, int operation) {
    return file_of(number) == NULL ? refuse(EBADF) : 0;
}
OURS int lockf(int number, int operation, off_t length) {
    return file_of(number) == NULL ? refuse(EBADF) : 0;
}

static int status_flags(int number) {
    __wasi_fdstat_t status;
    __wasi_errno_t error = __wasi_fd_fdstat_get(number, &status);
    return error != 0 ? refuse(error) : status.fs_flags | file_of(number)->access;
}

static int control(int number, int command, va_list rest) {
    switch (command) {
    case F_DUPFD: return duplicate(number, va_arg(rest, int), false);
    case F_DUPFD_CLOEXEC: return duplicate(number, va_arg(rest, int), true);
    case F_GETFD: return manyhands_descriptors[number].close_on_exec ? FD_CLOEXEC : 0;
    case F_SETFD:
        manyhands_descriptors[number].close_on_exec = va_arg(rest, int) & FD_CLOEXEC;
        return 0;
    case F_GETFL: return status_flags(number);
    case F_SETFL: {
        __wasi_errno_t error = __wasi_fd_fdstat_set_flags(number, va_arg(rest, int) & 0xfff);
        return error != 0 ? refuse(error) : 0;
    }
    case F_GETLK: va_arg(rest, struct flock *)->l_type = F_UNLCK; return 0;
    case F_SETLK:
    case F_SETLKW:
    case F_GETOWN:
    case F_SETOWN: return 0;
    default: return refuse(EINVAL);
    }
}

OURS int fcntl(int number, int command, ...) {
    if (file_of(number) == NULL) return refuse(EBADF);
    va_list rest;
    va_start(rest, command);
    int result = control(number, command, rest);
    va_end(rest);
    return result;
}

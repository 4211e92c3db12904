/* The work of `dup3` and `fcntl`. stdio needs it too, in programs that may use those names for
 * something else. */
#include "descriptors.h"

static int duplicate(int from, int minimum, bool close_on_exec) {
    if (file_of(from) == NULL) return refuse(EBADF);
    if ((unsigned)minimum >= DESCRIPTORS_MAX) return refuse(EINVAL);
    int to = manyhands_free_descriptor(minimum);
    if (to < 0) return refuse(EMFILE);
    manyhands_set_descriptor(to, file_of(from), close_on_exec);
    return to;
}

int manyhands_dup3(int from, int to, int flags) {
    if ((flags & ~O_CLOEXEC) != 0) return refuse(EINVAL);
    if (file_of(from) == NULL || (unsigned)to >= DESCRIPTORS_MAX) return refuse(EBADF);
    if (from != to) manyhands_set_descriptor(to, file_of(from), flags != 0);
    return to;
}

static int status_flags(int number) {
    __wasi_fdstat_t status;
    __wasi_errno_t error = __wasi_fd_fdstat_get(number, &status);
    if (error != 0) return refuse(error);
    int access = file_of(number)->access;
    int flags = !(access & W_OK) ? O_RDONLY : access & R_OK ? O_RDWR : O_WRONLY;
    static const int settable[] = {O_APPEND, O_NONBLOCK, O_DSYNC, O_SYNC};
    for (size_t index = 0; index < sizeof settable / sizeof *settable; index++) {
        if ((fdflags_of(settable[index]) & ~status.fs_flags) == 0) flags |= settable[index];
    }
    return flags;
}

int manyhands_fcntl(int number, int command, long argument) {
    if (file_of(number) == NULL) return refuse(EBADF);
    switch (command) {
    case F_DUPFD: return duplicate(number, argument, false);
    case F_DUPFD_CLOEXEC: return duplicate(number, argument, true);
    case F_GETFD: return manyhands_descriptors[number].close_on_exec ? FD_CLOEXEC : 0;
    case F_SETFD:
        manyhands_descriptors[number].close_on_exec = argument & FD_CLOEXEC;
        return 0;
    case F_GETFL: return status_flags(number);
    case F_SETFL: {
        __wasi_errno_t error = __wasi_fd_fdstat_set_flags(number, fdflags_of(argument));
        return error != 0 ? refuse(error) : 0;
    }
#ifdef F_OFD_SETLK
    case F_OFD_SETLK:
    case F_OFD_SETLKW: return 0;
    case F_OFD_GETLK:
#endif
    case F_GETLK: ((struct flock *)argument)->l_type = F_UNLCK; return 0;
    case F_SETLK:
    case F_SETLKW:
    case F_GETOWN:
    case F_SETOWN: return 0;
    default: return refuse(EINVAL);
    }
}

/* `dup`, `fcntl` and file locks. */
#include "descriptors.h"

#include <fcntl.h>
#include <stdarg.h>
#include <sys/file.h>
#include <unistd.h>

OURS int dup(int from) { return manyhands_fcntl(from, F_DUPFD, 0); }
OURS int dup2(int from, int to) { return manyhands_dup3(from, to, 0); }
OURS int dup3(int from, int to, int flags) {
    return from == to ? refuse(EINVAL) : manyhands_dup3(from, to, flags);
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

OURS int fcntl(int number, int command, ...) {
    va_list rest;
    va_start(rest, command);
    long argument = HAS_ARGUMENTS(rest) ? va_arg(rest, long) : 0;
    va_end(rest);
    return manyhands_fcntl(number, command, argument);
}

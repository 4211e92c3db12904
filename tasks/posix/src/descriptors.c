/* The descriptor table, `dup`, `fcntl` and file locks. */
#include "descriptors.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

__wasi_errno_t __real___wasi_fd_close(__wasi_fd_t);
__typeof__(fopen) __real_fopen;
__typeof__(freopen) __real_freopen;
__typeof__(fdopen) __real_fdopen;

/* The second reference is never released. */
static struct open_file standard_streams[] = {
    {.real = 0, .references = 2, .access = O_RDONLY},
    {.real = 1, .references = 2, .access = O_WRONLY},
    {.real = 2, .references = 2, .access = O_WRONLY},
};

struct descriptor manyhands_descriptors[DESCRIPTORS_MAX] = {
    {&standard_streams[0]}, {&standard_streams[1]}, {&standard_streams[2]}};

int manyhands_free_descriptor(int minimum) {
    for (int number = minimum; number < DESCRIPTORS_MAX; number++) {
        if (file_of(number) == NULL) return number;
    }
    return -1;
}

void manyhands_release_file(struct open_file *file) {
    if (--file->references > 0) return;
    if (file->pipe != NULL) {
        file->pipe->close(file);
    } else {
        __real___wasi_fd_close(file->real);
        free(file);
    }
}

void manyhands_set_descriptor(int number, struct open_file *file, bool close_on_exec) {
    struct open_file *previous = file_of(number);
    if (file != NULL) file->references++;
    manyhands_descriptors[number] = (struct descriptor){file, close_on_exec};
    if (previous != NULL) manyhands_release_file(previous);
}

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

/* With mode "a", glibc starts at the end of the file, so that `ftell` gives its size. */
static FILE *positioned(FILE *stream, const char *mode) {
    if (stream == NULL || mode[0] != 'a' || strchr(mode, '+') != NULL) return stream;
    int saved = errno;
    lseek(fileno(stream), 0, SEEK_END);
    errno = saved;
    return stream;
}
FILE *__wrap_fopen(const char *path, const char *mode) {
    return positioned(__real_fopen(path, mode), mode);
}
FILE *__wrap_freopen(const char *path, const char *mode, FILE *stream) {
    return positioned(__real_freopen(path, mode, stream), mode);
}

/* glibc checks the descriptor and its access mode; musl does not. */
FILE *__wrap_fdopen(int number, const char *mode) {
    struct open_file *file = file_of(number);
    if (file == NULL) return refuse_pointer(EBADF);
    int needed = strchr(mode, '+') != NULL ? O_RDWR : mode[0] == 'r' ? O_RDONLY : O_WRONLY;
    if ((file->access & needed) != needed) return refuse_pointer(EINVAL);
    return positioned(__real_fdopen(number, mode), mode);
}

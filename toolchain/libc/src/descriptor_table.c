/* The descriptor table, and the checks of stdio that need it. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "descriptors.h"

__wasi_errno_t __real___wasi_fd_close(__wasi_fd_t);
__typeof__(fopen) __real_fopen;
__typeof__(freopen) __real_freopen;
__typeof__(fdopen) __real_fdopen;

/* The second reference is never released. */
static struct open_file standard_streams[] = {
    {.real = 0, .references = 2, .access = R_OK},
    {.real = 1, .references = 2, .access = W_OK},
    {.real = 2, .references = 2, .access = W_OK},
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

/* With mode "a", glibc starts at the end of the file, so that `ftell` gives its size. */
static FILE *positioned(FILE *stream, const char *mode) {
    if (stream == NULL || mode[0] != 'a' || strchr(mode, '+') != NULL) return stream;
    int saved = errno;
    lseek(fileno(stream), 0, SEEK_END);
    errno = saved;
    return stream;
}
OURS FILE *__wrap_fopen(const char *path, const char *mode) {
    return positioned(__real_fopen(path, mode), mode);
}
OURS FILE *__wrap_freopen(const char *path, const char *mode, FILE *stream) {
    return positioned(__real_freopen(path, mode, stream), mode);
}

/* glibc checks the descriptor and its access mode; musl does not. */
OURS FILE *__wrap_fdopen(int number, const char *mode) {
    struct open_file *file = file_of(number);
    if (file == NULL) return refuse_pointer(EBADF);
    int needed = strchr(mode, '+') != NULL ? R_OK | W_OK : mode[0] == 'r' ? R_OK : W_OK;
    if ((file->access & needed) != needed) return refuse_pointer(EINVAL);
    return positioned(__real_fdopen(number, mode), mode);
}

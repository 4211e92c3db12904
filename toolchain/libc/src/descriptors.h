/* The program's descriptor table.
 *
 * WASI cannot duplicate a descriptor or choose its number, so the program's numbers index a table
 * of reference-counted open files, and every WASI call translates them. The sandbox's standard
 * streams and preopened directories are never closed. */
#ifndef DESCRIPTORS_H
#define DESCRIPTORS_H
#include <fcntl.h>
#include <stdbool.h>
#include <unistd.h>
#include <wasi/api.h>

#include "ours.h"

enum { DESCRIPTORS_MAX = 1024 };

/* The C library sees the preopened directory N as PREOPENED + N, which no program uses. */
enum { PREOPENED = 1 << 30 };

struct open_file;

/* Reached through pointers, so that only programs that call `pipe` contain the implementation. */
struct pipe_operations {
    __wasi_errno_t (*read)(struct open_file *, const __wasi_iovec_t *, size_t, size_t *);
    __wasi_errno_t (*write)(struct open_file *, const __wasi_ciovec_t *, size_t, size_t *);
    /* Returns whether the event is ready, and fills in its details. */
    bool (*poll)(struct open_file *, __wasi_event_t *);
    /* Lets timers and other threads run, and deducts the time from a finite `timeout_ns`. */
    void (*wait)(unsigned round, __wasi_timestamp_t *timeout_ns);
    void (*close)(struct open_file *);
};

/* What POSIX calls an open file description: duplicates of a descriptor share it. */
struct open_file {
    __wasi_fd_t real; /* The sandbox's descriptor. Unused for a pipe. */
    unsigned references;
    int access;                         /* R_OK, W_OK or both. */
    char *path;                         /* Relative to the root, as it was opened, or NULL. */
    const struct pipe_operations *pipe; /* NULL unless this is an end of a pipe. */
    __wasi_fdflags_t pipe_flags;
    __wasi_dircookie_t cookie; /* The position in a directory. */
};

/* The `access` for the flags of `open`. */
static inline int access_of(int flags) {
    int mode = flags & O_ACCMODE;
    return (mode == O_RDONLY || mode == O_RDWR ? R_OK : 0) |
           (mode == O_WRONLY || mode == O_RDWR ? W_OK : 0);
}

/* The WASI flags for the status flags of `open`. */
static inline __wasi_fdflags_t fdflags_of(int flags) {
    return (flags & O_APPEND ? __WASI_FDFLAGS_APPEND : 0) |
           (flags & O_NONBLOCK ? __WASI_FDFLAGS_NONBLOCK : 0) |
           (flags & O_DSYNC ? __WASI_FDFLAGS_DSYNC : 0) |
           ((flags & O_SYNC) == O_SYNC ? __WASI_FDFLAGS_SYNC : 0);
}

struct descriptor {
    struct open_file *file; /* NULL if the number is free. */
    bool close_on_exec;
};

extern struct descriptor manyhands_descriptors[DESCRIPTORS_MAX];

/* NULL if `number` is not open. */
static inline struct open_file *file_of(int number) {
    return (unsigned)number < DESCRIPTORS_MAX ? manyhands_descriptors[number].file : NULL;
}

/* The lowest free number from `minimum` on, or -1. */
int manyhands_free_descriptor(int minimum);

/* Drops a reference, and closes the file with the last one. */
void manyhands_release_file(struct open_file *file);

/* Makes `number` refer to `file`, which may be NULL, and releases the file it referred to. */
void manyhands_set_descriptor(int number, struct open_file *file, bool close_on_exec);

/* Unlike `dup3`, this accepts equal descriptors. */
int manyhands_dup3(int from, int to, int flags);
int manyhands_fcntl(int number, int command, long argument);

/* Set once the program has a shared file mapping. */
extern const struct mapping_hooks {
    /* Stores a range of `file` from its mappings, or loads it into them. */
    void (*synchronize)(const struct open_file *file, uint64_t from, uint64_t to, bool stores);
    void (*store_all)(void);
    /* `__wasi_fd_tell`, as a pointer so that programs without mappings do not import it. */
    __wasi_errno_t (*tell)(__wasi_fd_t, __wasi_filesize_t *);
} *manyhands_mapping_hooks;

/* Reads up to PATH_MAX bytes of a link whose path is relative to the root. NULL until the program
 * creates a link (links have no other source), as importing `path_readlink` requires profile 3. */
extern __wasi_errno_t (*manyhands_read_link)(const char *path, char *into, size_t *length);

#endif

/* The functions of <wasi/api.h> for a 64-bit program.
 *
 * The sandbox takes 32-bit addresses and sizes, also inside structures, and has error numbers of
 * its own. These functions convert both. Those named `__real_` take the sandbox's descriptors; the
 * program's descriptors go through `descriptor_calls.c` and `path_calls.c` first. */
#include <limits.h>
#include <string.h>
#include <wasi/api.h>

#include "ours.h"

typedef __wasi_errno_t result;
typedef uint32_t u32;
typedef uint64_t u64;

#define IMPORT(name, ...)                                                                          \
    __attribute__((__import_module__("wasi_snapshot_preview1"), __import_name__(#name))) u32       \
        __imported_wasi_snapshot_preview1_##name(__VA_ARGS__)
#define CALL(name, ...) linux_error(__imported_wasi_snapshot_preview1_##name(__VA_ARGS__))
#define AT(pointer) ((u32)(uintptr_t)(pointer))
#define PATH(text) AT(text), (u32)strlen(text)
/* The sandbox writes the lower half of a size. */
#define SIZE_AT(pointer) (*(pointer) = 0, AT(pointer))

IMPORT(args_get, u32, u32);
IMPORT(args_sizes_get, u32, u32);
IMPORT(clock_res_get, u32, u32);
IMPORT(clock_time_get, u32, u64, u32);
IMPORT(environ_get, u32, u32);
IMPORT(environ_sizes_get, u32, u32);
IMPORT(fd_advise, u32, u64, u64, u32);
IMPORT(fd_allocate, u32, u64, u64);
IMPORT(fd_close, u32);
IMPORT(fd_datasync, u32);
IMPORT(fd_fdstat_get, u32, u32);
IMPORT(fd_fdstat_set_flags, u32, u32);
IMPORT(fd_fdstat_set_rights, u32, u64, u64);
IMPORT(fd_filestat_get, u32, u32);
IMPORT(fd_filestat_set_size, u32, u64);
IMPORT(fd_filestat_set_times, u32, u64, u64, u32);
IMPORT(fd_pread, u32, u32, u32, u64, u32);
IMPORT(fd_prestat_dir_name, u32, u32, u32);
IMPORT(fd_prestat_get, u32, u32);
IMPORT(fd_pwrite, u32, u32, u32, u64, u32);
IMPORT(fd_read, u32, u32, u32, u32);
IMPORT(fd_readdir, u32, u32, u32, u64, u32);
IMPORT(fd_seek, u32, u64, u32, u32);
IMPORT(fd_sync, u32);
IMPORT(fd_tell, u32, u32);
IMPORT(fd_write, u32, u32, u32, u32);
IMPORT(path_create_directory, u32, u32, u32);
IMPORT(path_filestat_get, u32, u32, u32, u32, u32);
IMPORT(path_filestat_set_times, u32, u32, u32, u32, u64, u64, u32);
IMPORT(path_link, u32, u32, u32, u32, u32, u32, u32);
IMPORT(path_open, u32, u32, u32, u32, u32, u64, u64, u32, u32);
IMPORT(path_readlink, u32, u32, u32, u32, u32, u32);
IMPORT(path_remove_directory, u32, u32, u32);
IMPORT(path_rename, u32, u32, u32, u32, u32, u32);
IMPORT(path_symlink, u32, u32, u32, u32, u32);
IMPORT(path_unlink_file, u32, u32, u32);
IMPORT(poll_oneoff, u32, u32, u32, u32);
IMPORT(random_get, u32, u32);
IMPORT(sched_yield, void);
__attribute__((__import_module__("wasi_snapshot_preview1"), __import_name__("proc_exit")))
_Noreturn void __imported_wasi_snapshot_preview1_proc_exit(u32);

static result linux_error(u32 error) {
    static const unsigned char errors[] = {
/* Lines such as `[44] = ENOENT,`, which the build derives from <wasi/api.h>. */
#include "wasi_errors.inc"
    };
    return error < sizeof errors ? errors[error] : EIO;
}

/* Linux's limit for one transfer, which fits the sandbox's sizes. */
enum { TRANSFER_BYTES_MAX = 0x7ffff000 };

static u32 clamped(size_t size) { return size < TRANSFER_BYTES_MAX ? size : TRANSFER_BYTES_MAX; }

/* Declares `name`, the sandbox's form of an array of buffers. */
#define NARROW(name, parts, count)                                                                 \
    if (count > IOV_MAX) return EINVAL;                                                            \
    u32 name[count + 1][2];                                                                        \
    for (size_t i = 0; i < count; i++) {                                                           \
        name[i][0] = AT(parts[i].buf), name[i][1] = clamped(parts[i].buf_len);                     \
    }

/* Converts the 32-bit addresses at the start of `strings` to pointers. */
static result widen(uint8_t **strings, size_t count, result error) {
    while (error == 0 && count-- > 0) {
        u32 address;
        memcpy(&address, (char *)strings + count * sizeof address, sizeof address);
        strings[count] = (uint8_t *)(uintptr_t)address;
    }
    return error;
}

result __wasi_args_sizes_get(size_t *count, size_t *size) {
    return CALL(args_sizes_get, SIZE_AT(count), SIZE_AT(size));
}
result __wasi_args_get(uint8_t **strings, uint8_t *text) {
    size_t count, size;
    result error = __wasi_args_sizes_get(&count, &size);
    return error != 0 ? error : widen(strings, count, CALL(args_get, AT(strings), AT(text)));
}
result __wasi_environ_sizes_get(size_t *count, size_t *size) {
    return CALL(environ_sizes_get, SIZE_AT(count), SIZE_AT(size));
}
result __wasi_environ_get(uint8_t **strings, uint8_t *text) {
    size_t count, size;
    result error = __wasi_environ_sizes_get(&count, &size);
    return error != 0 ? error : widen(strings, count, CALL(environ_get, AT(strings), AT(text)));
}

/* `tasks/c/manyhands.h` declares these as imports. The linker prefers a definition. */
__typeof__(__wasi_args_sizes_get) manyhands_args_sizes_get
    __attribute__((__weak__, __alias__("__wasi_args_sizes_get")));
__typeof__(__wasi_args_get) manyhands_args_get
    __attribute__((__weak__, __alias__("__wasi_args_get")));

result __wasi_clock_res_get(__wasi_clockid_t clock, u64 *resolution) {
    return CALL(clock_res_get, clock, AT(resolution));
}
result __wasi_clock_time_get(__wasi_clockid_t clock, u64 precision, u64 *time) {
    return CALL(clock_time_get, clock, precision, AT(time));
}
result __wasi_random_get(uint8_t *into, size_t size) {
    return size > UINT32_MAX ? EFAULT : CALL(random_get, AT(into), size);
}
result __wasi_sched_yield(void) { return CALL(sched_yield); }
_Noreturn void __real___wasi_proc_exit(u32 code) {
    __imported_wasi_snapshot_preview1_proc_exit(code);
}

result __real___wasi_poll_oneoff(const __wasi_subscription_t *subs, __wasi_event_t *events,
                                 size_t count, size_t *event_count) {
    result error = CALL(poll_oneoff, AT(subs), AT(events), count, SIZE_AT(event_count));
    for (size_t i = 0; i < *event_count; i++) events[i].error = linux_error(events[i].error);
    return error;
}

result __wasi_fd_prestat_get(int fd, __wasi_prestat_t *status) {
    u32 fields[2] = {0};
    result error = CALL(fd_prestat_get, fd, AT(fields));
    *status = (__wasi_prestat_t){.tag = (uint8_t)fields[0], .u.dir.pr_name_len = fields[1]};
    return error;
}
result __wasi_fd_prestat_dir_name(int fd, uint8_t *name, size_t size) {
    return CALL(fd_prestat_dir_name, fd, AT(name), clamped(size));
}

result __real___wasi_fd_read(int fd, const __wasi_iovec_t *parts, size_t count, size_t *done) {
    NARROW(narrow, parts, count)
    return CALL(fd_read, fd, AT(narrow), count, SIZE_AT(done));
}
result __real___wasi_fd_write(int fd, const __wasi_ciovec_t *parts, size_t count, size_t *done) {
    NARROW(narrow, parts, count)
    return CALL(fd_write, fd, AT(narrow), count, SIZE_AT(done));
}
result __real___wasi_fd_pread(int fd, const __wasi_iovec_t *parts, size_t count, u64 offset,
                              size_t *done) {
    NARROW(narrow, parts, count)
    return CALL(fd_pread, fd, AT(narrow), count, offset, SIZE_AT(done));
}
result __real___wasi_fd_pwrite(int fd, const __wasi_ciovec_t *parts, size_t count, u64 offset,
                               size_t *done) {
    NARROW(narrow, parts, count)
    return CALL(fd_pwrite, fd, AT(narrow), count, offset, SIZE_AT(done));
}
result __real___wasi_fd_readdir(int fd, uint8_t *into, size_t size, u64 cookie, size_t *done) {
    return CALL(fd_readdir, fd, AT(into), clamped(size), cookie, SIZE_AT(done));
}
result __real___wasi_fd_seek(int fd, int64_t delta, __wasi_whence_t whence, u64 *offset) {
    return CALL(fd_seek, fd, delta, whence, AT(offset));
}
result __real___wasi_fd_tell(int fd, u64 *offset) { return CALL(fd_tell, fd, AT(offset)); }
result __real___wasi_fd_close(int fd) { return CALL(fd_close, fd); }
result __real___wasi_fd_sync(int fd) { return CALL(fd_sync, fd); }
result __real___wasi_fd_datasync(int fd) { return CALL(fd_datasync, fd); }
result __real___wasi_fd_advise(int fd, u64 offset, u64 length, __wasi_advice_t advice) {
    return CALL(fd_advise, fd, offset, length, advice);
}
result __real___wasi_fd_allocate(int fd, u64 offset, u64 length) {
    return CALL(fd_allocate, fd, offset, length);
}
result __real___wasi_fd_fdstat_get(int fd, __wasi_fdstat_t *status) {
    return CALL(fd_fdstat_get, fd, AT(status));
}
result __real___wasi_fd_fdstat_set_flags(int fd, __wasi_fdflags_t flags) {
    return CALL(fd_fdstat_set_flags, fd, flags);
}
result __real___wasi_fd_fdstat_set_rights(int fd, u64 base, u64 inherited) {
    return CALL(fd_fdstat_set_rights, fd, base, inherited);
}
result __real___wasi_fd_filestat_get(int fd, __wasi_filestat_t *status) {
    return CALL(fd_filestat_get, fd, AT(status));
}
result __real___wasi_fd_filestat_set_size(int fd, u64 size) {
    return CALL(fd_filestat_set_size, fd, size);
}
result __real___wasi_fd_filestat_set_times(int fd, u64 accessed, u64 modified,
                                           __wasi_fstflags_t flags) {
    return CALL(fd_filestat_set_times, fd, accessed, modified, flags);
}

result __real___wasi_path_open(int fd, u32 lookup, const char *path, __wasi_oflags_t oflags,
                               u64 rights, u64 inherited, __wasi_fdflags_t flags, int *opened) {
    return CALL(path_open, fd, lookup, PATH(path), oflags, rights, inherited, flags, AT(opened));
}
result __real___wasi_path_filestat_get(int fd, u32 lookup, const char *path,
                                       __wasi_filestat_t *status) {
    return CALL(path_filestat_get, fd, lookup, PATH(path), AT(status));
}
result __real___wasi_path_filestat_set_times(int fd, u32 lookup, const char *path, u64 accessed,
                                             u64 modified, __wasi_fstflags_t flags) {
    return CALL(path_filestat_set_times, fd, lookup, PATH(path), accessed, modified, flags);
}
result __real___wasi_path_readlink(int fd, const char *path, uint8_t *into, size_t size,
                                   size_t *length) {
    return CALL(path_readlink, fd, PATH(path), AT(into), clamped(size), SIZE_AT(length));
}
result __real___wasi_path_create_directory(int fd, const char *path) {
    return CALL(path_create_directory, fd, PATH(path));
}
result __real___wasi_path_remove_directory(int fd, const char *path) {
    return CALL(path_remove_directory, fd, PATH(path));
}
result __real___wasi_path_unlink_file(int fd, const char *path) {
    return CALL(path_unlink_file, fd, PATH(path));
}
result __real___wasi_path_symlink(const char *target, int fd, const char *path) {
    return CALL(path_symlink, PATH(target), fd, PATH(path));
}
result __real___wasi_path_link(int from_fd, u32 lookup, const char *from, int to_fd,
                               const char *to) {
    return CALL(path_link, from_fd, lookup, PATH(from), to_fd, PATH(to));
}
result __real___wasi_path_rename(int from_fd, const char *from, int to_fd, const char *to) {
    return CALL(path_rename, from_fd, PATH(from), to_fd, PATH(to));
}

/* Translates the program's descriptors in WASI's `fd_*` calls and in `poll_oneoff`. */
#include <fcntl.h>
#include <stdlib.h>

#include "descriptors.h"

#define REAL(name) __typeof__(name) __real_##name

/* The body of a wrapper whose descriptor is `fd`. A pipe gets the result of `for_pipe`. */
#define FORWARD(name, for_pipe, ...)                                                               \
    REAL(name);                                                                                    \
    struct open_file *file = file_of(fd);                                                          \
    if (file == NULL) return EBADF;                                                                \
    return file->pipe != NULL ? (for_pipe) : __real_##name(file->real, ##__VA_ARGS__)

typedef __wasi_errno_t result;
typedef __wasi_filesize_t filesize;

const struct mapping_hooks *manyhands_mapping_hooks;

/* An offset that means the descriptor's current position. */
#define CURRENT UINT64_MAX

/* Shared mappings are copies, so their contents must be stored before the file is read. */
static void before_read(int fd, const __wasi_iovec_t *parts, size_t count, filesize offset) {
    if (manyhands_mapping_hooks == NULL || file_of(fd) == NULL) return;
    if (offset == CURRENT && manyhands_mapping_hooks->tell(fd, &offset) != 0) return;
    filesize end = offset;
    for (size_t index = 0; index < count; index++) end += parts[index].buf_len;
    manyhands_mapping_hooks->synchronize(file_of(fd), offset, end, true);
}

/* Updates shared mappings after a write to their file. Returns `error` unchanged. */
static result after_write(result error, int fd, const size_t *done, filesize offset) {
    if (manyhands_mapping_hooks == NULL || error != 0) return error;
    if (offset == CURRENT) {
        if (manyhands_mapping_hooks->tell(fd, &offset) != 0) return 0;
        offset -= *done;
    }
    manyhands_mapping_hooks->synchronize(file_of(fd), offset, offset + *done, false);
    return 0;
}

#ifdef __wasm32__
/* `_exit` skips the destructor that writes shared mappings back. */
_Noreturn void __real__exit(int);
_Noreturn void __wrap__exit(int status) {
    if (manyhands_mapping_hooks != NULL) manyhands_mapping_hooks->store_all();
    __real__exit(status);
}
_Noreturn void __wrap__Exit(int status) { __wrap__exit(status); }
#endif

static result write_parts(int fd, const __wasi_ciovec_t *parts, size_t count, size_t *done) {
    FORWARD(__wasi_fd_write, file->pipe->write(file, parts, count, done), parts, count, done);
}
static result write_parts_at(int fd, const __wasi_ciovec_t *parts, size_t count, filesize offset,
                             size_t *done) {
    FORWARD(__wasi_fd_pwrite, ESPIPE, parts, count, offset, done);
}

/* A failed unit returns no files, so its log gets a copy of a redirected standard error. */
static void copy_to_log(int fd, const __wasi_ciovec_t *parts, size_t count) {
    REAL(__wasi_fd_write);
    struct open_file *file = file_of(fd);
    size_t done;
    if (fd != STDERR_FILENO || file == NULL || file->pipe != NULL || file->real == fd) return;
    __real___wasi_fd_write(STDERR_FILENO, parts, count, &done);
}

result __wrap___wasi_fd_write(int fd, const __wasi_ciovec_t *parts, size_t count, size_t *done) {
    copy_to_log(fd, parts, count);
    return after_write(write_parts(fd, parts, count, done), fd, done, CURRENT);
}
result __wrap___wasi_fd_pwrite(int fd, const __wasi_ciovec_t *parts, size_t count, filesize offset,
                               size_t *done) {
    return after_write(write_parts_at(fd, parts, count, offset, done), fd, done, offset);
}
result __wrap___wasi_fd_read(int fd, const __wasi_iovec_t *parts, size_t count, size_t *done) {
    before_read(fd, parts, count, CURRENT);
    FORWARD(__wasi_fd_read, file->pipe->read(file, parts, count, done), parts, count, done);
}
result __wrap___wasi_fd_pread(int fd, const __wasi_iovec_t *parts, size_t count, filesize offset,
                              size_t *done) {
    before_read(fd, parts, count, offset);
    FORWARD(__wasi_fd_pread, ESPIPE, parts, count, offset, done);
}
result __wrap___wasi_fd_seek(int fd, __wasi_filedelta_t delta, __wasi_whence_t whence,
                             filesize *offset) {
    FORWARD(__wasi_fd_seek, ESPIPE, delta, whence, offset);
}
result __wrap___wasi_fd_tell(int fd, filesize *offset) { FORWARD(__wasi_fd_tell, ESPIPE, offset); }
result __wrap___wasi_fd_sync(int fd) { FORWARD(__wasi_fd_sync, EINVAL); }
result __wrap___wasi_fd_datasync(int fd) { FORWARD(__wasi_fd_datasync, EINVAL); }
result __wrap___wasi_fd_advise(int fd, filesize offset, filesize length, __wasi_advice_t advice) {
    FORWARD(__wasi_fd_advise, ESPIPE, offset, length, advice);
}
result __wrap___wasi_fd_allocate(int fd, filesize offset, filesize length) {
    FORWARD(__wasi_fd_allocate, ESPIPE, offset, length);
}
result __wrap___wasi_fd_readdir(int fd, uint8_t *buffer, size_t size, __wasi_dircookie_t cookie,
                                size_t *done) {
    FORWARD(__wasi_fd_readdir, ENOTDIR, buffer, size, cookie, done);
}
result __wrap___wasi_fd_filestat_set_size(int fd, filesize size) {
    if (file_of(fd) != NULL && file_of(fd)->access == R_OK) return EINVAL;
    FORWARD(__wasi_fd_filestat_set_size, EINVAL, size);
}
result __wrap___wasi_fd_filestat_set_times(int fd, __wasi_timestamp_t accessed,
                                           __wasi_timestamp_t modified, __wasi_fstflags_t flags) {
    FORWARD(__wasi_fd_filestat_set_times, 0, accessed, modified, flags);
}
result __wrap___wasi_fd_fdstat_set_rights(int fd, __wasi_rights_t base, __wasi_rights_t inherited) {
    FORWARD(__wasi_fd_fdstat_set_rights, ENOTSUP, base, inherited);
}
result __wrap___wasi_fd_fdstat_set_flags(int fd, __wasi_fdflags_t flags) {
    FORWARD(__wasi_fd_fdstat_set_flags, (file->pipe_flags = flags, 0), flags);
}

/* WASI has no file type for pipes, and wasi-libc's S_IFIFO equals its S_IFSOCK. */
#define PIPE_TYPE __WASI_FILETYPE_SOCKET_STREAM

result __wrap___wasi_fd_filestat_get(int fd, __wasi_filestat_t *status) {
    *status = (__wasi_filestat_t){.filetype = PIPE_TYPE, .nlink = 1};
    FORWARD(__wasi_fd_filestat_get, 0, status);
}
result __wrap___wasi_fd_fdstat_get(int fd, __wasi_fdstat_t *status) {
    if (fd >= PREOPENED) {
        REAL(__wasi_fd_fdstat_get);
        return __real___wasi_fd_fdstat_get(fd - PREOPENED, status);
    }
    FORWARD(__wasi_fd_fdstat_get,
            (*status = (__wasi_fdstat_t){PIPE_TYPE, file->pipe_flags, ~0ULL, 0}, 0), status);
}

result __wrap___wasi_fd_close(int fd) {
    if (file_of(fd) == NULL) return EBADF;
    manyhands_set_descriptor(fd, NULL, false);
    return 0;
}

/* `freopen` uses this. */
result __wrap___wasi_fd_renumber(int from, int to) {
    if (file_of(from) == NULL || (unsigned)to >= DESCRIPTORS_MAX) return EBADF;
    if (from == to) return 0;
    manyhands_set_descriptor(to, file_of(from), manyhands_descriptors[from].close_on_exec);
    manyhands_set_descriptor(from, NULL, false);
    return 0;
}

/* Waits until a pipe is ready, unless another kind of descriptor is polled too: those are always
 * ready. Returns the rest of the timeout, which `poll` and `select` give as a duration. */
static __wasi_timestamp_t await_pipes(const __wasi_subscription_t *subs, size_t count) {
    __wasi_timestamp_t timeout_ns = UINT64_MAX;
    for (const __wasi_subscription_t *it = subs; it < subs + count; it++) {
        if (it->u.tag == __WASI_EVENTTYPE_CLOCK) timeout_ns = it->u.u.clock.timeout;
    }
    for (unsigned round = 0; timeout_ns > 0; round++) {
        struct open_file *file = NULL;
        for (const __wasi_subscription_t *it = subs; it < subs + count; it++) {
            if (it->u.tag == __WASI_EVENTTYPE_CLOCK) continue;
            file = file_of(it->u.u.fd_read.file_descriptor);
            __wasi_event_t event = {.type = it->u.tag};
            if (file == NULL || !file->pipe || file->pipe->poll(file, &event)) return timeout_ns;
        }
        if (file == NULL) break;
        file->pipe->wait(round, &timeout_ns);
    }
    return timeout_ns;
}

/* Defined if the program links the thread scheduler. */
int manyhands_sleep(uint64_t nanoseconds) __attribute__((__weak__));

/* Handles pipes and closed descriptors here, and forwards other subscriptions to the sandbox. */
result __wrap___wasi_poll_oneoff(const __wasi_subscription_t *subs, __wasi_event_t *events,
                                 size_t count, size_t *event_count) {
    REAL(__wasi_poll_oneoff);
    bool is_timer = count == 1 && subs->u.tag == __WASI_EVENTTYPE_CLOCK;
    /* A `select` or `poll` without descriptors is a sleep. The scheduler uses absolute times. */
    if (is_timer && subs->u.u.clock.flags == 0 && manyhands_sleep != NULL) {
        *events = (__wasi_event_t){subs->userdata, 0, __WASI_EVENTTYPE_CLOCK};
        *event_count = 1;
        return (result)manyhands_sleep(subs->u.u.clock.timeout);
    }
    if (count == 0 || is_timer) {
        return __real___wasi_poll_oneoff(subs, events, count, event_count);
    }
    __wasi_timestamp_t timeout_ns = await_pipes(subs, count);
    __wasi_subscription_t *forwarded = calloc(count, sizeof *forwarded);
    if (forwarded == NULL) return ENOMEM;
    size_t forwarded_count = 0, ready = 0;
    for (const __wasi_subscription_t *it = subs; it < subs + count; it++) {
        if (it->u.tag == __WASI_EVENTTYPE_CLOCK) continue;
        struct open_file *file = file_of(it->u.u.fd_read.file_descriptor);
        __wasi_event_t event = {it->userdata, file == NULL ? EBADF : 0, it->u.tag};
        if (file != NULL && file->pipe == NULL) {
            forwarded[forwarded_count] = *it;
            forwarded[forwarded_count++].u.u.fd_read.file_descriptor = file->real;
        } else if (file == NULL || file->pipe->poll(file, &event)) {
            events[ready++] = event;
        }
    }
    for (size_t index = 0; index < count && ready == 0; index++) {
        if (subs[index].u.tag == __WASI_EVENTTYPE_CLOCK) {
            forwarded[forwarded_count] = subs[index];
            forwarded[forwarded_count++].u.u.clock.timeout = timeout_ns;
        }
    }
    result error = 0;
    *event_count = 0;
    if (forwarded_count > 0) {
        error = __real___wasi_poll_oneoff(forwarded, events + ready, forwarded_count, event_count);
    }
    *event_count += ready;
    free(forwarded);
    return error;
}

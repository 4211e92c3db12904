/* Pipes within the process. A blocked call sleeps, so that a timer's handler can unblock it. */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "descriptors.h"
#include "signals.h"

/* Linux's default capacity, and the largest write that it never splits. */
enum { CAPACITY = 64 << 10, ATOMIC_MAX = 4096 };

struct pipe {
    struct open_file reader, writer;
    size_t start, length;
    uint8_t ring[CAPACITY];
};

static struct pipe *pipe_of(struct open_file *end) {
    return (struct pipe *)(end->access == R_OK ? end : end - 1);
}

static uint64_t total_length(const __wasi_ciovec_t *parts, size_t count) {
    uint64_t total = 0;
    for (size_t index = 0; index < count; index++) total += parts[index].buf_len;
    return total;
}

static __wasi_errno_t read_pipe(struct open_file *end, const __wasi_iovec_t *parts, size_t count,
                                size_t *done) {
    struct pipe *pipe = pipe_of(end);
    if (end != &pipe->reader) return EBADF;
    *done = 0;
    if (total_length((const __wasi_ciovec_t *)parts, count) == 0) return 0;
    for (unsigned round = 0; pipe->length == 0 && pipe->writer.references > 0; round++) {
        if (end->pipe_flags & __WASI_FDFLAGS_NONBLOCK) return EAGAIN;
        manyhands_back_off(round, "the program is stuck reading a pipe that nothing writes to");
    }
    for (; count > 0; parts++, count--) {
        for (size_t at = 0; at < parts->buf_len && pipe->length > 0; at++, ++*done) {
            parts->buf[at] = pipe->ring[pipe->start++ % CAPACITY];
            pipe->length--;
        }
    }
    return 0;
}

static __wasi_errno_t await_space(struct pipe *pipe, size_t needed) {
    for (unsigned round = 0; pipe->reader.references > 0; round++) {
        if (CAPACITY - pipe->length >= needed) return 0;
        if (pipe->writer.pipe_flags & __WASI_FDFLAGS_NONBLOCK) return EAGAIN;
        manyhands_back_off(round, "the program is stuck writing to a full pipe that nothing reads");
    }
    raise(SIGPIPE);
    return EPIPE;
}

static __wasi_errno_t write_pipe(struct open_file *end, const __wasi_ciovec_t *parts, size_t count,
                                 size_t *done) {
    struct pipe *pipe = pipe_of(end);
    if (end != &pipe->writer) return EBADF;
    uint64_t total = total_length(parts, count);
    for (*done = 0; count > 0; parts++, count--) {
        for (size_t at = 0; at < parts->buf_len; at++, ++*done) {
            __wasi_errno_t error = await_space(pipe, total <= ATOMIC_MAX ? total - *done : 1);
            if (error != 0) return *done > 0 ? 0 : error;
            pipe->ring[(pipe->start + pipe->length++) % CAPACITY] = parts->buf[at];
        }
    }
    return 0;
}

static bool poll_pipe(struct open_file *end, __wasi_event_t *event) {
    struct pipe *pipe = pipe_of(end);
    if (event->type == __WASI_EVENTTYPE_FD_WRITE) {
        return end == &pipe->writer && CAPACITY - pipe->length >= ATOMIC_MAX;
    }
    if (end != &pipe->reader) return false;
    event->fd_readwrite.nbytes = pipe->length;
    if (pipe->writer.references == 0) {
        event->fd_readwrite.flags = __WASI_EVENTRWFLAGS_FD_READWRITE_HANGUP;
    }
    return pipe->length > 0 || pipe->writer.references == 0;
}

static void wait_in_poll(unsigned round, __wasi_timestamp_t *timeout_ns) {
    if (*timeout_ns == UINT64_MAX) {
        manyhands_back_off(round, "the program is stuck polling a pipe that nothing else uses");
        return;
    }
    uint64_t span = 1000000ULL << (round < 35 ? round : 35);
    if (span > *timeout_ns) span = *timeout_ns;
    *timeout_ns -= span;
    nanosleep(&(struct timespec){span / 1000000000, span % 1000000000}, NULL);
    manyhands_alarm_fire();
}

static void close_pipe(struct open_file *end) {
    struct pipe *pipe = pipe_of(end);
    if (pipe->reader.references + pipe->writer.references == 0) free(pipe);
}

static int create_pipe(int ends[2], int flags) {
    static const struct pipe_operations operations = {read_pipe, write_pipe, poll_pipe,
                                                      wait_in_poll, close_pipe};
    if (flags & ~(O_CLOEXEC | O_NONBLOCK)) return refuse(EINVAL);
    int reader = manyhands_free_descriptor(0), writer = manyhands_free_descriptor(reader + 1);
    if (writer < 0) return refuse(EMFILE);
    struct pipe *pipe = calloc(1, sizeof *pipe);
    if (pipe == NULL) return refuse(ENFILE);
    struct open_file end = {.pipe = &operations, .pipe_flags = fdflags_of(flags)};
    pipe->reader = pipe->writer = end;
    pipe->reader.access = R_OK;
    pipe->writer.access = W_OK;
    manyhands_set_descriptor(ends[0] = reader, &pipe->reader, flags & O_CLOEXEC);
    manyhands_set_descriptor(ends[1] = writer, &pipe->writer, flags & O_CLOEXEC);
    return 0;
}

OURS int pipe(int ends[2]) { return create_pipe(ends, 0); }
OURS int pipe2(int ends[2], int flags) { return create_pipe(ends, flags); }

/* The system calls that wait for descriptors. */
#include <poll.h>
#include <stdlib.h>
#include <sys/select.h>

#include "clocks.h"
#include "descriptors.h"
#include "system_calls.h"

#define FOREVER UINT64_MAX

/* Longer timeouts are clamped, so that the sandbox's clock cannot overflow. */
#define SECONDS_MAX (1LL << 32)

enum { READING = POLLIN | POLLRDNORM, WRITING = POLLOUT | POLLWRNORM };

static __wasi_subscription_t subscription(struct pollfd *request, __wasi_eventtype_t type) {
    return (__wasi_subscription_t){
        (uintptr_t)request, {.tag = type, .u.fd_read.file_descriptor = request->fd}};
}

static void record(const __wasi_event_t *event) {
    struct pollfd *request = (struct pollfd *)event->userdata;
    if (event->error != 0) {
        request->revents |= event->error == EBADF ? POLLNVAL : POLLERR;
        return;
    }
    bool has_hung_up = event->fd_readwrite.flags & __WASI_EVENTRWFLAGS_FD_READWRITE_HANGUP;
    if (has_hung_up) request->revents |= POLLHUP;
    if (has_hung_up && event->fd_readwrite.nbytes == 0) return;
    bool is_read = event->type == __WASI_EVENTTYPE_FD_READ;
    request->revents |= request->events & (is_read ? READING : WRITING);
}

static long wait_for(struct pollfd *requests, size_t count, __wasi_timestamp_t timeout_ns) {
    if (count > DESCRIPTORS_MAX) return -EINVAL;
    size_t capacity = 2 * count + 1, used = 0, event_count = 0;
    __wasi_subscription_t *subs = malloc(capacity * (sizeof *subs + sizeof(__wasi_event_t)));
    if (subs == NULL) return -ENOMEM;
    __wasi_event_t *events = (__wasi_event_t *)(subs + capacity);
    for (struct pollfd *it = requests; it < requests + count; it++) {
        it->revents = 0;
        if (it->fd < 0) continue;
        /* A closed descriptor and a hang-up are reported even if nothing is requested. */
        struct open_file *file = file_of(it->fd);
        __wasi_event_t event = {(uintptr_t)it, file == NULL ? EBADF : 0, __WASI_EVENTTYPE_FD_READ};
        if (file == NULL || (file->pipe != NULL && file->pipe->poll(file, &event))) record(&event);
        if (it->revents != 0) timeout_ns = 0;
        if (it->events & READING) subs[used++] = subscription(it, __WASI_EVENTTYPE_FD_READ);
        if (it->events & WRITING) subs[used++] = subscription(it, __WASI_EVENTTYPE_FD_WRITE);
    }
    if (timeout_ns != FOREVER || used == 0) {
        subs[used++] = (__wasi_subscription_t){
            .u = {.tag = __WASI_EVENTTYPE_CLOCK,
                  .u.clock = {.id = __WASI_CLOCKID_MONOTONIC, .timeout = timeout_ns}}};
    }
    __wasi_errno_t error = __wasi_poll_oneoff(subs, events, used, &event_count);
    for (size_t i = 0; error == 0 && i < event_count; i++) {
        if (events[i].type != __WASI_EVENTTYPE_CLOCK) record(&events[i]);
    }
    free(subs);
    long ready = 0;
    for (size_t i = 0; i < count; i++) ready += requests[i].revents != 0;
    return error != 0 ? -error : ready;
}

long manyhands_sys_poll(void *requests, unsigned long count, int timeout_ms) {
    return wait_for(requests, count, timeout_ms < 0 ? FOREVER : timeout_ms * (SECOND / 1000));
}

long manyhands_sys_ppoll(void *requests, unsigned long count, const void *timeout,
                         const void *mask) {
    if (mask != NULL) STUB("ppoll, pselect: the signal mask is ignored");
    const struct timespec *time = timeout;
    if (time == NULL) return wait_for(requests, count, FOREVER);
    if (time->tv_sec < 0 || time->tv_nsec < 0 || time->tv_nsec >= SECOND) return -EINVAL;
    long seconds = time->tv_sec < SECONDS_MAX ? time->tv_sec : SECONDS_MAX;
    return wait_for(requests, count, seconds * SECOND + time->tv_nsec);
}

/* Keeps `fd` in `set` only if it is ready. Returns whether it is still there. */
static bool keep_if(bool is_ready, int fd, fd_set *set) {
    if (set != NULL && !is_ready) FD_CLR(fd, set);
    return set != NULL && FD_ISSET(fd, set);
}

long manyhands_sys_pselect(int count, void *reads, void *writes, void *errors, const void *timeout,
                           const void *mask) {
    if (count < 0) return -EINVAL;
    if (count > FD_SETSIZE) count = FD_SETSIZE;
    struct pollfd requests[count + 1];
    for (int fd = 0; fd < count; fd++) {
        short events = (keep_if(true, fd, reads) ? POLLIN : 0) |
                       (keep_if(true, fd, writes) ? POLLOUT : 0);
        if (events != 0 && file_of(fd) == NULL) return -EBADF;
        requests[fd] = (struct pollfd){events != 0 ? fd : -1, events};
    }
    long ready = manyhands_sys_ppoll(requests, count, timeout, mask);
    if (ready < 0) return ready;
    ready = 0;
    for (int fd = 0; fd < count; fd++) {
        ready += keep_if(requests[fd].revents & (POLLIN | POLLHUP | POLLERR), fd, reads);
        ready += keep_if(requests[fd].revents & (POLLOUT | POLLERR), fd, writes);
        keep_if(false, fd, errors);
    }
    return ready;
}

/* musl has normalised the timeout. */
long manyhands_sys_select(int count, void *reads, void *writes, void *errors, const void *timeout) {
    const struct timeval *time = timeout;
    struct timespec exact = {time ? time->tv_sec : 0, time ? time->tv_usec * 1000 : 0};
    return manyhands_sys_pselect(count, reads, writes, errors, time ? &exact : NULL, NULL);
}

/* On Linux, `select` leaves the rest of its timeout, which is 0 if nothing was ready. */
#include <sys/select.h>

#include "ours.h"

__typeof__(select) __real_select;

OURS int __wrap_select(int count, fd_set *restrict reads, fd_set *restrict writes,
                       fd_set *restrict errors, struct timeval *restrict timeout) {
    int ready = __real_select(count, reads, writes, errors, timeout);
    if (ready == 0 && timeout != NULL) *timeout = (struct timeval){0};
    return ready;
}

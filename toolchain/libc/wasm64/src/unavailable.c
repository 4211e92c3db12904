/* Stubs for functions that musl declares, and whose own code needs a kernel or a shell. */
#include <aio.h>
#include <dlfcn.h>
#include <link.h>
#include <mqueue.h>
#include <pty.h>
#include <sched.h>
#include <signal.h>
#include <sys/auxv.h>
#include <time.h>
#include <wordexp.h>

#include "ours.h"

#define UNAVAILABLE(name, ...)                                                                     \
    OURS int name(__VA_ARGS__) {                                                                   \
        STUB(#name ": fails with ENOSYS");                                                         \
        return refuse(ENOSYS);                                                                     \
    }

UNAVAILABLE(clone, int (*start)(void *), void *stack, int flags, void *argument, ...)
UNAVAILABLE(forkpty, int *fd, char *name, const struct termios *mode, const struct winsize *size)
UNAVAILABLE(dlinfo, void *library, int request, void *into)
UNAVAILABLE(dl_iterate_phdr, int (*visit)(struct dl_phdr_info *, size_t, void *), void *data)

UNAVAILABLE(aio_read, struct aiocb *request)
UNAVAILABLE(aio_write, struct aiocb *request)
UNAVAILABLE(aio_fsync, int operation, struct aiocb *request)
UNAVAILABLE(aio_cancel, int fd, struct aiocb *request)
UNAVAILABLE(aio_suspend, const struct aiocb *const list[], int count, const struct timespec *span)
UNAVAILABLE(lio_listio, int mode, struct aiocb *restrict const *list, int count,
            struct sigevent *event)
OURS int aio_error(const struct aiocb *request) { return ENOSYS; }
OURS ssize_t aio_return(struct aiocb *request) { return refuse(EINVAL); }

UNAVAILABLE(mq_open, const char *name, int flags, ...)
UNAVAILABLE(mq_unlink, const char *name)
/* No queue is valid. */
OURS int mq_close(mqd_t queue) { return refuse(EBADF); }
OURS int mq_getattr(mqd_t queue, struct mq_attr *into) { return refuse(EBADF); }
OURS int mq_setattr(mqd_t queue, const struct mq_attr *setting, struct mq_attr *previous) {
    return refuse(EBADF);
}
OURS int mq_notify(mqd_t queue, const struct sigevent *event) { return refuse(EBADF); }
OURS int mq_send(mqd_t queue, const char *message, size_t size, unsigned priority) {
    return refuse(EBADF);
}
OURS int mq_timedsend(mqd_t queue, const char *message, size_t size, unsigned priority,
                      const struct timespec *deadline) {
    return refuse(EBADF);
}
OURS ssize_t mq_receive(mqd_t queue, char *into, size_t size, unsigned *priority) {
    return refuse(EBADF);
}
OURS ssize_t mq_timedreceive(mqd_t queue, char *into, size_t size, unsigned *priority,
                             const struct timespec *deadline) {
    return refuse(EBADF);
}

UNAVAILABLE(timer_create, clockid_t clock, struct sigevent *event, timer_t *into)
/* No timer is valid. */
OURS int timer_delete(timer_t timer) { return refuse(EINVAL); }
OURS int timer_getoverrun(timer_t timer) { return refuse(EINVAL); }
OURS int timer_gettime(timer_t timer, struct itimerspec *into) { return refuse(EINVAL); }
OURS int timer_settime(timer_t timer, int flags, const struct itimerspec *setting,
                       struct itimerspec *previous) {
    return refuse(EINVAL);
}

OURS int wordexp(const char *text, wordexp_t *words, int flags) {
    STUB("wordexp: fails with WRDE_NOSYS, as there is no shell");
    return *words = (wordexp_t){0}, WRDE_NOSYS;
}
OURS void wordfree(wordexp_t *words) {}

OURS unsigned long getauxval(unsigned long type) {
    STUB("getauxval: finds no entry");
    return errno = ENOENT, 0;
}

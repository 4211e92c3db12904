/* The less common functions of <pthread.h> and <semaphore.h>. */
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "threads/scheduler.h"

typedef const struct timespec *deadline;

OURS int pthread_mutex_clocklock(pthread_mutex_t *mutex, clockid_t clock, deadline time) {
    return is_clock(clock) ? pthread_mutex_timedlock(mutex, time) : EINVAL;
}
OURS int pthread_rwlock_clockrdlock(pthread_rwlock_t *lock, clockid_t clock, deadline time) {
    return is_clock(clock) ? pthread_rwlock_timedrdlock(lock, time) : EINVAL;
}
OURS int pthread_rwlock_clockwrlock(pthread_rwlock_t *lock, clockid_t clock, deadline time) {
    return is_clock(clock) ? pthread_rwlock_timedwrlock(lock, time) : EINVAL;
}
OURS int pthread_clockjoin_np(pthread_t thread, void **result, clockid_t clock, deadline time) {
    return is_clock(clock) ? pthread_timedjoin_np(thread, result, time) : EINVAL;
}
OURS int sem_clockwait(sem_t *semaphore, clockid_t clock, deadline time) {
    return is_clock(clock) ? sem_timedwait(semaphore, time) : refuse(EINVAL);
}

/* The thread gets a stack of that size, but not at that address. */
OURS int pthread_attr_setstack(pthread_attr_t *attributes, void *address, size_t size) {
    return pthread_attr_setstacksize(attributes, size);
}

/* Real-time scheduling needs privileges. */
OURS int pthread_getschedparam(pthread_t thread, int *policy, struct sched_param *parameters) {
    return *policy = SCHED_OTHER, parameters->sched_priority = 0;
}
OURS int pthread_setschedparam(pthread_t thread, int policy, const struct sched_param *parameters) {
    if (policy == SCHED_FIFO || policy == SCHED_RR) return EPERM;
    return pthread_setschedprio(thread, parameters->sched_priority);
}
OURS int pthread_setschedprio(pthread_t thread, int priority) { return priority == 0 ? 0 : EINVAL; }

OURS int pthread_getaffinity_np(pthread_t thread, size_t size, cpu_set_t *cpus) {
    return sched_getaffinity(0, size, cpus) == 0 ? 0 : errno;
}
OURS int pthread_getcpuclockid(pthread_t thread, clockid_t *clock) {
    return *clock = CLOCK_THREAD_CPUTIME_ID, 0;
}
OURS int pthread_getconcurrency(void) { return 0; }
OURS int pthread_rwlockattr_setpshared(pthread_rwlockattr_t *attributes, int shared) { return 0; }

/* Programs that also run on macOS use named semaphores between their own threads. */
static struct named {
    sem_t semaphore;
    struct named *next;
    char name[];
} *named;

static struct named **find(const char *name) {
    struct named **link = &named;
    while (*link != NULL && strcmp((*link)->name, name + strspn(name, "/")) != 0) {
        link = &(*link)->next;
    }
    return link;
}

OURS sem_t *sem_open(const char *name, int flags, ...) {
    struct named **link = find(name);
    if (*link != NULL) {
        return flags & O_CREAT && flags & O_EXCL ? refuse_pointer(EEXIST) : &(*link)->semaphore;
    }
    if (!(flags & O_CREAT)) return refuse_pointer(ENOENT);
    va_list rest;
    va_start(rest, flags);
    unsigned value = (va_arg(rest, mode_t), va_arg(rest, unsigned));
    va_end(rest);
    struct named *entry = calloc(1, sizeof *entry + strlen(name) + 1);
    if (entry == NULL || sem_init(&entry->semaphore, 0, value) != 0) return free(entry), SEM_FAILED;
    strcpy(entry->name, name + strspn(name, "/"));
    *link = entry;
    return &entry->semaphore;
}

/* The semaphore stays allocated, because it may still be open. */
OURS int sem_unlink(const char *name) {
    struct named **link = find(name);
    return *link != NULL ? (*link = (*link)->next, 0) : refuse(ENOENT);
}
OURS int sem_close(sem_t *semaphore) { return 0; }

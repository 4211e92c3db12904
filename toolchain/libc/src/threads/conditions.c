/* Condition variables, semaphores and barriers. */
#include <limits.h>
#include <semaphore.h>

#include "scheduler.h"

#define threads manyhands_threads

OURS const bool manyhands_can_wait = true;

/* A condition variable has no state: its waiters are found among the threads. */
OURS int pthread_cond_init(pthread_cond_t *restrict condition,
                           const pthread_condattr_t *restrict attributes) {
    return (void)condition, (void)attributes, 0;
}
OURS int pthread_cond_destroy(pthread_cond_t *condition) { return (void)condition, 0; }

static bool is_signalled(const struct wait *wait) { return wait->value; }

/* Wakes the `count` threads that have waited longest for a condition variable or a barrier. */
static int wake(const void *object, int count) {
    for (struct thread *thread = threads.first; thread && count > 0; thread = thread->next) {
        struct wait *wait = &thread->wait;
        if (wait->is_over != is_signalled || wait->object != object || wait->value) continue;
        wait->value = true;
        count--;
    }
    return 0;
}
OURS int pthread_cond_signal(pthread_cond_t *condition) { return wake(condition, 1); }
OURS int pthread_cond_broadcast(pthread_cond_t *condition) { return wake(condition, INT_MAX); }

OURS int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                                const struct timespec *restrict abstime) {
    int error = is_valid_time(abstime) ? pthread_mutex_unlock(mutex) : EINVAL;
    if (error != 0) return error;
    error = manyhands_wait((struct wait){"pthread_cond_wait", is_signalled, condition,
                                         .deadline = manyhands_nanoseconds(abstime),
                                         .is_cancellable = true});
    pthread_mutex_lock(mutex);
    return unless_cancelled(error);
}
OURS int pthread_cond_clockwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                                clockid_t clock, const struct timespec *restrict abstime) {
    return is_clock(clock) ? pthread_cond_timedwait(condition, mutex, abstime) : EINVAL;
}
OURS int pthread_cond_wait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex) {
    return pthread_cond_timedwait(condition, mutex, NULL);
}

static bool is_positive(const struct wait *wait) { return ((sem_t *)wait->object)->__val[0] > 0; }

OURS int sem_init(sem_t *semaphore, int is_shared, unsigned value) {
    if (value > INT_MAX) return refuse(EINVAL);
    semaphore->__val[0] = (int)value;
    return 0;
}
OURS int sem_destroy(sem_t *semaphore) { return (void)semaphore, 0; }
OURS int sem_getvalue(sem_t *restrict semaphore, int *restrict into) {
    *into = semaphore->__val[0];
    return 0;
}
OURS int sem_post(sem_t *semaphore) {
    if (semaphore->__val[0] == INT_MAX) return refuse(EOVERFLOW);
    semaphore->__val[0]++;
    return 0;
}
OURS int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict abstime) {
    if (!is_valid_time(abstime)) return refuse(EINVAL);
    int error = manyhands_wait((struct wait){"sem_wait", is_positive, semaphore,
                                             .deadline = manyhands_nanoseconds(abstime),
                                             .is_cancellable = true});
    if (unless_cancelled(error) != 0) return refuse(error);
    semaphore->__val[0]--;
    return 0;
}
OURS int sem_wait(sem_t *semaphore) { return sem_timedwait(semaphore, NULL); }
OURS int sem_trywait(sem_t *semaphore) {
    if (semaphore->__val[0] <= 0) manyhands_yield("sem_trywait");
    if (semaphore->__val[0] <= 0) return refuse(EAGAIN);
    semaphore->__val[0]--;
    return 0;
}

struct __attribute__((__may_alias__)) barrier {
    int size, arrived;
};
_Static_assert(sizeof(struct barrier) <= sizeof(pthread_barrier_t), "it is stored in one");

OURS int pthread_barrier_init(pthread_barrier_t *restrict barrier,
                              const pthread_barrierattr_t *restrict attributes, unsigned size) {
    if (size == 0 || size > INT_MAX) return EINVAL;
    *(struct barrier *)barrier = (struct barrier){.size = (int)size};
    return 0;
}
OURS int pthread_barrier_destroy(pthread_barrier_t *barrier) { return (void)barrier, 0; }

/* The waiters do not read the barrier again, because the last thread may destroy it at once. */
OURS int pthread_barrier_wait(pthread_barrier_t *handle) {
    struct barrier *barrier = (struct barrier *)handle;
    if (++barrier->arrived < barrier->size) {
        return manyhands_wait((struct wait){"pthread_barrier_wait", is_signalled, barrier,
                                            .deadline = NEVER});
    }
    barrier->arrived = 0;
    wake(barrier, INT_MAX);
    return PTHREAD_BARRIER_SERIAL_THREAD;
}

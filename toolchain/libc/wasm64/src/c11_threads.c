/* C11's <threads.h>, on POSIX threads. musl gives their types the same layouts. */
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <threads.h>

#include "ours.h"

static int status_of(int error) {
    switch (error) {
    case 0: return thrd_success;
    case EBUSY: return thrd_busy;
    case ETIMEDOUT: return thrd_timedout;
    case EAGAIN: return thrd_nomem;
    default: return thrd_error;
    }
}

struct start {
    thrd_start_t function;
    void *argument;
};

static void *run(void *allocated) {
    struct start start = *(struct start *)allocated;
    free(allocated);
    return (void *)(long)start.function(start.argument);
}

OURS int thrd_create(thrd_t *into, thrd_start_t function, void *argument) {
    struct start *start = malloc(sizeof *start);
    if (start == NULL) return thrd_nomem;
    *start = (struct start){function, argument};
    int error = pthread_create((pthread_t *)into, NULL, run, start);
    if (error != 0) free(start);
    return status_of(error);
}
OURS int thrd_join(thrd_t thread, int *result) {
    void *value;
    int error = pthread_join((pthread_t)thread, &value);
    if (error == 0 && result != NULL) *result = (int)(long)value;
    return status_of(error);
}
OURS int thrd_detach(thrd_t thread) { return status_of(pthread_detach((pthread_t)thread)); }
OURS void thrd_exit(int result) { pthread_exit((void *)(long)result); }
OURS thrd_t thrd_current(void) { return (thrd_t)pthread_self(); }
OURS int (thrd_equal)(thrd_t one, thrd_t other) { return one == other; }
OURS void thrd_yield(void) { sched_yield(); }
OURS int thrd_sleep(const struct timespec *time, struct timespec *left) {
    int error = clock_nanosleep(CLOCK_REALTIME, 0, time, left);
    return error == 0 ? 0 : error == EINTR ? -1 : -2;
}
OURS void call_once(once_flag *flag, void (*function)(void)) { pthread_once(flag, function); }

OURS int mtx_init(mtx_t *mutex, int type) {
    pthread_mutexattr_t attributes = {type & mtx_recursive ? PTHREAD_MUTEX_RECURSIVE : 0};
    return status_of(pthread_mutex_init((void *)mutex, &attributes));
}
OURS void mtx_destroy(mtx_t *mutex) {}
OURS int mtx_lock(mtx_t *mutex) { return status_of(pthread_mutex_lock((void *)mutex)); }
OURS int mtx_trylock(mtx_t *mutex) { return status_of(pthread_mutex_trylock((void *)mutex)); }
OURS int mtx_unlock(mtx_t *mutex) { return status_of(pthread_mutex_unlock((void *)mutex)); }
OURS int mtx_timedlock(mtx_t *restrict mutex, const struct timespec *restrict deadline) {
    return status_of(pthread_mutex_timedlock((void *)mutex, deadline));
}

OURS int cnd_init(cnd_t *condition) { return thrd_success; }
OURS void cnd_destroy(cnd_t *condition) {}
OURS int cnd_signal(cnd_t *condition) { return status_of(pthread_cond_signal((void *)condition)); }
OURS int cnd_broadcast(cnd_t *condition) {
    return status_of(pthread_cond_broadcast((void *)condition));
}
OURS int cnd_timedwait(cnd_t *restrict condition, mtx_t *restrict mutex,
                       const struct timespec *restrict deadline) {
    return status_of(pthread_cond_timedwait((void *)condition, (void *)mutex, deadline));
}
OURS int cnd_wait(cnd_t *condition, mtx_t *mutex) { return cnd_timedwait(condition, mutex, NULL); }

OURS int tss_create(tss_t *key, tss_dtor_t destroy) {
    return status_of(pthread_key_create(key, destroy));
}
OURS void tss_delete(tss_t key) { pthread_key_delete(key); }
OURS void *tss_get(tss_t key) { return pthread_getspecific(key); }
OURS int tss_set(tss_t key, void *value) { return status_of(pthread_setspecific(key, value)); }

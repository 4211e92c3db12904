/* Cancellation, which takes effect where a thread waits or sleeps. */
#include "scheduler.h"

#define threads manyhands_threads

OURS int pthread_cancel(pthread_t id) {
    struct thread *thread = thread_of(id);
    threads.exit = pthread_exit;
    thread->is_cancelled = true;
    return 0;
}

OURS void pthread_testcancel(void) {
    struct thread *self = threads.current;
    if (self->is_cancelled && !self->ignores_cancel) pthread_exit(PTHREAD_CANCELED);
}

OURS int pthread_setcancelstate(int state, int *previous) {
    if (state != PTHREAD_CANCEL_ENABLE && state != PTHREAD_CANCEL_DISABLE) return EINVAL;
    if (previous != NULL) *previous = threads.current->ignores_cancel;
    threads.current->ignores_cancel = state == PTHREAD_CANCEL_DISABLE;
    return 0;
}

/* No other thread can cancel this one while it runs, so only a pending request matters. */
OURS int pthread_setcanceltype(int type, int *previous) {
    static _Thread_local int current = PTHREAD_CANCEL_DEFERRED;
    if (type != PTHREAD_CANCEL_DEFERRED && type != PTHREAD_CANCEL_ASYNCHRONOUS) return EINVAL;
    if (previous != NULL) *previous = current;
    current = type;
    if (type == PTHREAD_CANCEL_ASYNCHRONOUS) pthread_testcancel();
    return 0;
}

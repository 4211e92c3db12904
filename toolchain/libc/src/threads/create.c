/* Thread creation and termination. */
#include <stdlib.h>

#include "local.h"
#include "scheduler.h"

#define threads manyhands_threads

/* Defined in C++ programs. The thread that resumed this one must not catch its exceptions. */
void *manyhands_call_or_terminate(void *(*start)(void *), void *) __attribute__((__weak__));

/* Defined in OpenMP programs. Sets the current region, and returns the previous one. */
void *manyhands_omp_switch(void *member) __attribute__((__weak__));

void manyhands_fiber_main(void) {
    struct thread *thread = threads.current;
    if (setjmp(thread->exit) == 0) {
        thread->value = manyhands_call_or_terminate != NULL
                            ? manyhands_call_or_terminate(thread->start, thread->value)
                            : thread->start(thread->value);
    }
    manyhands_destroy_locals();
    thread->state = THREAD_ENDED;
}

/* Not inlined, because `errno` may be thread-local, and its address changes with the thread. */
__attribute__((__noinline__)) static int exchange_errno(int value) {
    int previous = errno;
    errno = value;
    return previous;
}

static void switch_context(struct thread *from, struct thread *to) {
    from->error_number = exchange_errno(0);
    from->locals = manyhands_switch_locals(to->locals);
    if (manyhands_omp_switch != NULL) from->openmp = manyhands_omp_switch(to->openmp);
    exchange_errno(to->error_number);
    threads.current = to;
}

static void run(struct thread *thread) {
    struct thread *outer = threads.current;
    if (thread->state == THREAD_NEW) {
        thread->locals = manyhands_new_locals();
        manyhands_fiber_create(&thread->fiber, thread->stack_bytes);
    }
    thread->state = THREAD_RUNNING;
    switch_context(outer, thread);
    manyhands_fiber_resume((uintptr_t)&thread->fiber);
    switch_context(thread, outer);
    if (thread->state != THREAD_ENDED) {
        thread->state = THREAD_SUSPENDED;
        thread->was_suspended = true;
        return;
    }
    manyhands_fiber_destroy(&thread->fiber);
    free(thread->locals);
    if (thread->is_detached) free(thread);
}

/* A joinable thread starts when another one waits, because by then it may not have to wait itself.
 * It starts at once in a program that cannot wait, which might poll for its result instead. */
OURS int pthread_create(pthread_t *restrict into, const pthread_attr_t *restrict attributes,
                        void *(*start)(void *), void *restrict argument) {
    struct thread *thread = malloc(sizeof *thread);
    if (thread == NULL) return EAGAIN;
    if (threads.run == NULL) {
        threads.run = run, threads.exit = pthread_exit;
        manyhands_at_end = manyhands_report_idle_threads;
    }
    int detach = PTHREAD_CREATE_JOINABLE;
    if (attributes != NULL) pthread_attr_getdetachstate(attributes, &detach);
    *thread = (struct thread){.state = THREAD_NEW, .start = start, .value = argument};
    static int created;
    thread->number = ++created;
    thread->is_detached = detach == PTHREAD_CREATE_DETACHED;
    if (attributes != NULL) thread->stack_bytes = manyhands_requested_stack_bytes(attributes);
    manyhands_enqueue(thread);
    *into = id_of(thread);
    if (thread->is_detached || &manyhands_can_wait == NULL) manyhands_run(thread);
    return 0;
}

OURS int pthread_detach(pthread_t id) {
    struct thread *thread = thread_of(id);
    if (thread->is_detached) return EINVAL;
    thread->is_detached = true;
    if (thread->state == THREAD_ENDED) free(thread);
    else if (thread->state == THREAD_NEW) manyhands_run(thread);
    return 0;
}

static bool is_alone(const struct wait *wait) {
    return threads.first == NULL || (threads.first == &threads.main && threads.main.next == NULL);
}

/* After `pthread_exit`, the main thread waits until it is alone. */
static bool has_ended(const struct wait *wait) {
    const struct thread *thread = wait->object;
    return thread->state == THREAD_ENDED || thread->wait.is_over == is_alone;
}

OURS int pthread_timedjoin_np(pthread_t id, void **result, const struct timespec *abstime) {
    struct thread *thread = thread_of(id);
    if (thread == threads.current) return EDEADLK;
    if (thread->is_detached || !is_valid_time(abstime)) return EINVAL;
    int error = manyhands_wait((struct wait){.call = "pthread_join",
                                             .is_over = has_ended,
                                             .object = thread,
                                             .deadline = manyhands_nanoseconds(abstime),
                                             .is_cancellable = true});
    if (unless_cancelled(error) != 0) return error;
    if (result != NULL) *result = thread->value;
    if (thread != &threads.main) free(thread);
    return 0;
}

OURS int pthread_join(pthread_t thread, void **result) {
    return pthread_timedjoin_np(thread, result, NULL);
}

OURS int pthread_tryjoin_np(pthread_t thread, void **result) {
    int error = pthread_timedjoin_np(thread, result, &(struct timespec){0, 0});
    if (error == ETIMEDOUT) manyhands_yield("pthread_tryjoin_np");
    return error == ETIMEDOUT ? EBUSY : error;
}

OURS void pthread_exit(void *result) {
    struct thread *self = threads.current;
    self->ignores_cancel = true;
    while (self->cleanups != NULL) manyhands_pop_cleanup(1);
    self->value = result;
    if (self != &threads.main) longjmp(self->exit, 1);
    manyhands_destroy_locals();
    manyhands_wait((struct wait){.call = "pthread_exit", .is_over = is_alone, .deadline = NEVER});
    exit(0);
}

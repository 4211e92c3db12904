/* The start and the end of threads. */
#include <stdlib.h>

#include "local.h"
#include "scheduler.h"

#define threads manyhands_threads

#ifdef __wasm_exception_handling__
/* Calls `body(thread)`, and returns early if that calls `manyhands_unwind`. `manyhands cc` lets
 * this tag pass all other handlers, so no destructor runs: the thread counts as still waiting. */
void manyhands_call(struct thread *thread, void (*body)(struct thread *));
void manyhands_unwind(void);
__asm__(".globaltype __stack_pointer, i32\n"
        ".globl manyhands_abandon\n"
        ".export_name manyhands_abandon, manyhands_abandon\n"
        ".tagtype manyhands_abandon\n"
        "manyhands_abandon:\n"

        ".section .text.manyhands_unwind,\"\",@\n"
        ".globl manyhands_unwind\n"
        "manyhands_unwind:\n"
        ".functype manyhands_unwind () -> ()\n"
        "    throw manyhands_abandon\n"
        "    end_function\n"

        ".section .text.manyhands_call,\"\",@\n"
        ".globl manyhands_call\n"
        "manyhands_call:\n"
        ".functype manyhands_call (i32, i32) -> ()\n"
        ".local i32\n"
        "    global.get __stack_pointer\n"
        "    local.set 2\n"
        "    block\n"
        "    try_table (catch manyhands_abandon 0)\n"
        "    local.get 0\n"
        "    local.get 1\n"
        "    call_indirect (i32) -> ()\n"
        "    end_try_table\n"
        "    end_block\n"
        "    local.get 2\n"
        "    global.set __stack_pointer\n"
        "    end_function\n");
#else
static void manyhands_call(struct thread *thread, void (*body)(struct thread *)) { body(thread); }
static void manyhands_unwind(void) {}
#endif

/* Defined in C++ programs. The thread below must not catch an exception of this one. */
void *manyhands_call_or_terminate(void *(*start)(void *), void *) __attribute__((__weak__));

static void body(struct thread *thread) {
    if (setjmp(thread->exit) == 0) {
        thread->value = manyhands_call_or_terminate != NULL
                            ? manyhands_call_or_terminate(thread->start, thread->value)
                            : thread->start(thread->value);
    }
    manyhands_destroy_locals();
    thread->state = THREAD_ENDED;
}

static void run(struct thread *thread) {
    void *outer = manyhands_switch_locals(manyhands_new_locals());
    manyhands_call(thread, body);
    void *own = manyhands_switch_locals(outer);
    threads.current = thread->next;
    if (thread->state == THREAD_ENDED) {
        free(own);
        if (thread->is_detached) free(thread);
        return;
    }
    thread->state = THREAD_ABANDONED;
    thread->next = threads.abandoned;
    threads.abandoned = thread;
}

/* Runs a new thread although the current one does not wait. */
static void start_now(struct thread *thread) {
    /* It would probably wait for that lock, and be abandoned. */
    if (threads.current->locks_held > 0) return;
    threads.current->wait = (struct wait){.deadline = NEVER};
    threads.current->ready_since = manyhands_now();
    manyhands_start(thread);
}

/* A joinable thread starts when another one waits, because by then it may not have to wait itself.
 * It starts at once in a program that cannot wait, which might poll for its result instead. */
OURS int pthread_create(pthread_t *restrict into, const pthread_attr_t *restrict attributes,
                        void *(*start)(void *), void *restrict argument) {
    struct thread *thread = malloc(sizeof *thread);
    if (thread == NULL) return EAGAIN;
    if (threads.run == NULL) {
        threads.run = run, threads.abandon = manyhands_unwind, threads.exit = pthread_exit;
        manyhands_at_end = manyhands_report_idle_threads;
    }
    int detach = PTHREAD_CREATE_JOINABLE;
    if (attributes != NULL) pthread_attr_getdetachstate(attributes, &detach);
    *thread = (struct thread){.state = THREAD_NEW, .start = start, .value = argument};
    thread->is_detached = detach == PTHREAD_CREATE_DETACHED;
    thread->previous = threads.last_new;
    *(threads.last_new != NULL ? &threads.last_new->next : &threads.first_new) = thread;
    threads.last_new = thread;
    *into = (pthread_t)thread;
    if (thread->is_detached || &manyhands_can_wait == NULL) start_now(thread);
    return 0;
}

OURS int pthread_detach(pthread_t which) {
    struct thread *thread = (struct thread *)which;
    if (thread->is_detached) return EINVAL;
    thread->is_detached = true;
    if (thread->state == THREAD_ENDED) free(thread);
    else if (thread->state == THREAD_NEW) start_now(thread);
    return 0;
}

static bool has_ended(const struct wait *wait) { return wait->awaited->state == THREAD_ENDED; }

OURS int pthread_timedjoin_np(pthread_t which, void **result, const struct timespec *until) {
    struct thread *thread = (struct thread *)which;
    if (thread == threads.current) return EDEADLK;
    if (thread->is_detached || !is_valid_time(until)) return EINVAL;
    int error = manyhands_wait((struct wait){.call = "pthread_join",
                                             .is_over = has_ended,
                                             .awaited = thread,
                                             .deadline = manyhands_nanoseconds(until),
                                             .is_cancellable = true});
    if (unless_cancelled(error) != 0) return error;
    if (result != NULL) *result = thread->value;
    free(thread);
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

static bool is_alone(const struct wait *wait) {
    (void)wait;
    return threads.first_new == NULL && threads.abandoned == NULL;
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

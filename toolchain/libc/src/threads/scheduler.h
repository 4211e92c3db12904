/* Cooperative threads on one core, in a fixed order.
 *
 * A thread runs until it waits. It then joins the end of a queue, and the first thread in the queue
 * that can proceed runs next. If none can, the logical clock jumps to the earliest deadline; if
 * there is no deadline, the program is deadlocked.
 *
 * Each thread but the main one is a fiber. The main thread resumes the others from inside its own
 * wait, and so does a thread that cannot be suspended. */
#ifndef SCHEDULER_H
#define SCHEDULER_H
#include <pthread.h>
#include <setjmp.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "../clocks.h"
#include "../identity.h"
#include "../ours.h"
#include "fiber.h"

#define NEVER INT64_MAX
#define MILLISECOND 1000000LL

/* The condition that a thread waits for. */
struct wait {
    /* The function that waits, for messages. */
    const char *call;
    /* NULL for a sleep. */
    bool (*is_over)(const struct wait *);
    void *object;
    int value;
    /* In nanoseconds. All clocks of the sandbox show the same time. */
    int64_t deadline;
    /* Whether it is a cancellation point. */
    bool is_cancellable;
};

struct thread {
    /* A running thread has frames on the call stack: it is the current thread or its resumer. */
    enum { THREAD_RUNNING, THREAD_NEW, THREAD_SUSPENDED, THREAD_ENDED } state;
    /* Counts the threads in the order of their creation. */
    int number;
    /* Links in the wait queue. */
    struct thread *next, *previous;
    /* Valid while the thread is queued. */
    struct wait wait;
    struct fiber fiber;
    size_t stack_bytes;
    /* Whether its last attempt to suspend worked. */
    bool was_suspended;
    /* State that is restored when the thread resumes. */
    int error_number;
    void *locals, *openmp;
    bool is_detached, is_cancelled, ignores_cancel;
    void *(*start)(void *);
    /* The argument, and then the result. */
    void *value;
    jmp_buf exit;
    struct manyhands_cleanup *cleanups;
};

struct scheduler {
    struct thread main, *current, *first, *last;
    /* Set by `pthread_create`, so that other programs need neither exceptions nor fibers. */
    void (*run)(struct thread *);
    void (*exit)(void *);
};
extern struct scheduler manyhands_threads;

/* Defined if the program links a function that sleeps or waits for a signal of another thread. */
extern const bool manyhands_can_wait __attribute__((__weak__));

/* Returns 0 when the wait is over, ETIMEDOUT at its deadline, EINTR if an alarm ended a sleep, or
 * ECANCELED if the caller must call `manyhands_threads.exit`. */
int manyhands_wait(struct wait wait);

/* Returns 0, or EINTR if an alarm ended the sleep. */
int manyhands_sleep(uint64_t nanoseconds);

/* Lets other threads run. Called by threads that poll. */
void manyhands_yield(const char *call);

/* Runs the threads that can proceed, without advancing the clock. */
void manyhands_reschedule(void);

void manyhands_enqueue(struct thread *thread);

/* Takes a new or suspended thread out of the queue, and runs it until it ends or suspends. */
void manyhands_run(struct thread *thread);

/* Called at program exit, to report threads that could still run. */
void manyhands_report_idle_threads(void);

/* 0 if the program did not set a size. */
size_t manyhands_requested_stack_bytes(const pthread_attr_t *attributes);

int64_t manyhands_now(void);

/* Saturates, because programs pass the largest time to mean "forever". NULL gives NEVER. */
int64_t manyhands_nanoseconds(const struct timespec *time);

/* The clocks of deadlines, which all show the same time. */
static inline bool is_clock(clockid_t clock) {
    return clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC;
}

static inline bool is_valid_time(const struct timespec *time) {
    return time == NULL || (time->tv_nsec >= 0 && time->tv_nsec < SECOND);
}

/* Programs seed generators from a thread's id, so it differs between units. The odd mask keeps it
 * from being 0. */
static inline uintptr_t id_mask(void) { return 2 * (uintptr_t)manyhands_process_id() + 1; }
static inline pthread_t id_of(struct thread *thread) {
    return (pthread_t)((uintptr_t)thread ^ id_mask());
}
static inline struct thread *thread_of(pthread_t id) {
    return (struct thread *)((uintptr_t)id ^ id_mask());
}

/* Ends the thread if a wait returned ECANCELED. */
static inline int unless_cancelled(int error) {
    if (error == ECANCELED) manyhands_threads.exit(PTHREAD_CANCELED);
    return error;
}
#endif

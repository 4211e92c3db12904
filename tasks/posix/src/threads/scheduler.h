/* Threads on a single call stack.
 *
 * A thread runs as a nested call of the thread that waits for it, so the running threads form a
 * stack. Only the top one can proceed. If it must wait for a thread below it, its frames are
 * discarded: it is *abandoned*. That is invisible as long as it would have kept waiting, as a
 * watchdog does. If the program needs it again, the program ends with a message. */
#ifndef SCHEDULER_H
#define SCHEDULER_H
#include <pthread.h>
#include <setjmp.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "../ours.h"

#define NEVER INT64_MAX
#define MILLISECOND 1000000LL
#define SECOND 1000000000LL

struct thread;

/* What a thread waits for. */
struct wait {
    /* The function that waits, for messages. */
    const char *call;
    /* NULL for a sleep. */
    bool (*is_over)(const struct wait *);
    void *object;
    int value;
    /* In nanoseconds. All clocks of the sandbox show the same time. */
    int64_t deadline;
    /* The thread to run first. */
    struct thread *awaited;
    /* Whether it is a cancellation point. */
    bool is_cancellable;
};

struct thread {
    enum { THREAD_RUNNING, THREAD_NEW, THREAD_ABANDONED, THREAD_ENDED } state;
    /* In the stack of running threads, the queue of new ones, or the list of abandoned ones. */
    struct thread *next, *previous;
    /* Valid unless the thread is new, ended or on top. */
    struct wait wait;
    /* Since when it could have proceeded while it was not on top. */
    int64_t ready_since;
    int locks_held;
    bool is_detached, is_cancelled, ignores_cancel;
    void *(*start)(void *);
    /* The argument, and then the result. */
    void *value;
    jmp_buf exit;
    struct manyhands_cleanup *cleanups;
};

struct scheduler {
    struct thread main, *current, *first_new, *last_new, *abandoned;
    /* Set by `pthread_create`, so that other programs need no exception instructions. */
    void (*run)(struct thread *);
    void (*abandon)(void);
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

/* Lets other threads run, as a thread does that polls. */
void manyhands_yield(const char *call);

/* Runs a new thread until it ends or is abandoned. */
void manyhands_start(struct thread *thread);

/* For the end of the program. */
void manyhands_report_idle_threads(void);

/* Takes a thread out of the list of abandoned ones. */
void manyhands_forget(struct thread *thread);

int64_t manyhands_now(void);

/* Saturates, as programs say "forever" with the largest time. NULL is NEVER. */
int64_t manyhands_nanoseconds(const struct timespec *time);

static inline bool is_valid_time(const struct timespec *time) {
    return time == NULL || (time->tv_nsec >= 0 && time->tv_nsec < SECOND);
}

/* Ends the thread if a wait returned ECANCELED. */
static inline int unless_cancelled(int error) {
    if (error == ECANCELED) manyhands_threads.exit(PTHREAD_CANCELED);
    return error;
}
#endif

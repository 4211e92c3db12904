/* Decides what happens when a thread waits: see `scheduler.h`. */
#include "scheduler.h"

#include <wasi/api.h>

struct scheduler manyhands_threads = {.current = &manyhands_threads.main};
#define threads manyhands_threads

/* A sleeping thread may delay the threads below it by less than this, as on a busy machine. */
#define DELAY_UNNOTICED SECOND

/* Among workers that sleep, a longer delay is reported, as abandoning one would end the program. */
#define DELAY_MAX (60 * SECOND)

/* Defined if the program sets alarms. The time is -1 if none is set. */
long long manyhands_alarm_due_ns(void) __attribute__((__weak__));
void manyhands_alarm_fire(void) __attribute__((__weak__));

int64_t manyhands_now(void) {
    __wasi_timestamp_t now = 0;
    (void)!__wasi_clock_time_get(__WASI_CLOCKID_MONOTONIC, 1, &now);
    return (int64_t)now;
}

int64_t manyhands_nanoseconds(const struct timespec *time) {
    if (time == NULL || time->tv_sec >= NEVER / SECOND) return NEVER;
    return time->tv_sec < 0 ? 0 : time->tv_sec * SECOND + time->tv_nsec;
}

static void advance_clock(int64_t to) {
    __wasi_subscription_t timer = {.u.tag = __WASI_EVENTTYPE_CLOCK};
    timer.u.u.clock.id = __WASI_CLOCKID_MONOTONIC;
    timer.u.u.clock.timeout = (__wasi_timestamp_t)to;
    timer.u.u.clock.flags = __WASI_SUBCLOCKFLAGS_SUBSCRIPTION_CLOCK_ABSTIME;
    __wasi_event_t event;
    __wasi_size_t count;
    (void)!__wasi_poll_oneoff(&timer, &event, 1, &count);
}

static bool is_over(const struct thread *thread) {
    return thread->wait.is_over != NULL && thread->wait.is_over(&thread->wait);
}

static bool must_cancel(const struct thread *thread) {
    return thread->is_cancelled && !thread->ignores_cancel && thread->wait.is_cancellable;
}

/* The earliest time at which a thread of the list can proceed, and that thread. */
static int64_t earliest(struct thread *list, int64_t now, struct thread **which) {
    int64_t first = NEVER;
    for (struct thread *thread = list; thread != NULL; thread = thread->next) {
        if (thread->ready_since == NEVER && (is_over(thread) || must_cancel(thread))) {
            thread->ready_since = now;
        }
        int64_t due = thread->wait.deadline;
        if (thread->ready_since < due) due = thread->ready_since;
        if (due < first) first = due, *which = thread;
    }
    return first;
}

static _Noreturn void fail(const struct thread *thread) {
    if (threads.current == &threads.main && threads.abandoned == NULL) {
        manyhands_give_up("the program waits for another thread, and there is none: ",
                          thread->wait.call);
    }
    manyhands_give_up("threads that wait for each other are not supported. Look for options "
                      "that turn off all threads, also those for I/O. A thread is stuck in ",
                      thread->wait.call);
}

void manyhands_start(struct thread *thread) {
    *(thread->previous != NULL ? &thread->previous->next : &threads.first_new) = thread->next;
    *(thread->next != NULL ? &thread->next->previous : &threads.last_new) = thread->previous;
    thread->state = THREAD_RUNNING;
    thread->next = threads.current;
    threads.current = thread;
    int error = errno;
    errno = 0;
    threads.run(thread);
    errno = error;
}

void manyhands_forget(struct thread *thread) {
    struct thread **link = &threads.abandoned;
    while (*link != thread) link = &(*link)->next;
    *link = thread->next;
}

/* Abandons the current thread if it would hold up the threads below it for too long. */
static void give_way(int64_t now) {
    struct thread *self = threads.current, *other = NULL;
    int64_t due = earliest(self->next, now, &other);
    if (due == NEVER || self->wait.deadline - due < DELAY_UNNOTICED) return;
    bool are_workers = !self->is_detached && other != &threads.main;
    if (are_workers && self->wait.deadline - due < DELAY_MAX) {
        STUB("sleep: threads woke in another order than their times say");
        return;
    }
    threads.abandon();
    fail(self);
}

/* Lets time pass until the current thread's deadline, or until an alarm; returns which. */
static int pass_time(int64_t now) {
    struct thread *self = threads.current, *abandoned = NULL;
    int64_t alarm = manyhands_alarm_due_ns != NULL ? manyhands_alarm_due_ns() : -1;
    bool rings = alarm >= 0 && alarm < self->wait.deadline;
    int64_t until = rings ? alarm : self->wait.deadline;
    if (earliest(threads.abandoned, now, &abandoned) < until) fail(abandoned);
    if (until == NEVER) fail(self);
    advance_clock(until);
    if (rings) manyhands_alarm_fire();
    return rings ? EINTR : ETIMEDOUT;
}

int manyhands_wait(struct wait wait) {
    struct thread *self = threads.current;
    self->wait = wait;
    for (;;) {
        self->ready_since = NEVER;
        if (must_cancel(self)) return ECANCELED;
        if (is_over(self)) return 0;
        if (wait.awaited != NULL && wait.awaited->state == THREAD_NEW) {
            manyhands_start(wait.awaited);
        } else if (wait.awaited != NULL && wait.awaited->state == THREAD_ABANDONED &&
                   wait.deadline == NEVER && self == &threads.main) {
            fail(wait.awaited);
        } else if (threads.first_new != NULL) {
            manyhands_start(threads.first_new);
        } else {
            int64_t now = manyhands_now();
            if (wait.deadline <= now) return ETIMEDOUT;
            give_way(now);
            int error = pass_time(now);
            if (error == ETIMEDOUT || wait.is_over == NULL) return error;
            /* The signal handler may have waited, too. */
            if (self->wait.call != wait.call) self->wait = wait;
        }
    }
}

int manyhands_sleep(uint64_t nanoseconds) {
    struct wait wait = {.call = "sleep", .is_cancellable = true};
    if (__builtin_add_overflow(nanoseconds, manyhands_now(), &wait.deadline)) wait.deadline = NEVER;
    return unless_cancelled(manyhands_wait(wait)) == EINTR ? EINTR : 0;
}

void manyhands_yield(const char *call) {
    if (threads.run == NULL) return;
    manyhands_wait((struct wait){.call = call, .deadline = manyhands_now() + 2 * MILLISECOND});
}

/* A thread that could still run when the program ends may have had work to do. */
void manyhands_report_idle_threads(void) {
    for (struct thread *thread = threads.first_new; thread != NULL; thread = thread->next) {
        if (thread->is_cancelled) continue;
        STUB("pthread_create: a thread never ran, as nothing waited for it");
    }
    for (struct thread *thread = threads.abandoned; thread != NULL; thread = thread->next) {
        if (is_over(thread)) STUB("pthread_create: a waiting thread was woken, but never resumed");
    }
}

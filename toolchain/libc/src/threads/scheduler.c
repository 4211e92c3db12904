/* The cooperative thread scheduler: see `scheduler.h`. */
#include "scheduler.h"

#include <wasi/api.h>

struct scheduler manyhands_threads = {.current = &manyhands_threads.main};
#define threads manyhands_threads

/* Marks a wait that has no result yet. */
enum { PENDING = -1 };

/* Reading the clock advances it by 1 ms, which is about how long this many switches take on Linux.
 * This lets deadlines expire while other threads keep each other busy. */
enum { SWITCHES_PER_TICK = 1000 };

/* The latest time that the scheduler has seen. */
static int64_t clock_seen;

/* Defined if the program creates threads. */
void manyhands_fiber_suspend(void) __attribute__((__weak__));

/* Defined if the program sets alarms. The time is -1 if none is set. */
long long manyhands_alarm_due_ns(void) __attribute__((__weak__));
void manyhands_alarm_fire(void) __attribute__((__weak__));

int manyhands_thread_number(void) { return threads.current->number; }

int64_t manyhands_now(void) { return clock_seen = manyhands_clock_ns(); }

int64_t manyhands_nanoseconds(const struct timespec *time) {
    if (time == NULL || time->tv_sec >= NEVER / SECOND) return NEVER;
    return time->tv_sec < 0 ? 0 : time->tv_sec * SECOND + time->tv_nsec;
}

static void advance_clock(int64_t to) {
    if (manyhands_now() >= to) return;
    manyhands_idle_ns += to - clock_seen;
    __wasi_subscription_t timer = {.u.tag = __WASI_EVENTTYPE_CLOCK};
    timer.u.u.clock.id = __WASI_CLOCKID_MONOTONIC;
    timer.u.u.clock.timeout = (__wasi_timestamp_t)to;
    timer.u.u.clock.flags = __WASI_SUBCLOCKFLAGS_SUBSCRIPTION_CLOCK_ABSTIME;
    __wasi_event_t event;
    __wasi_size_t count;
    (void)!__wasi_poll_oneoff(&timer, &event, 1, &count);
    clock_seen = to;
}

void manyhands_enqueue(struct thread *thread) {
    thread->next = NULL;
    thread->previous = threads.last;
    *(threads.last != NULL ? &threads.last->next : &threads.first) = thread;
    threads.last = thread;
}

static void dequeue(struct thread *thread) {
    *(thread->previous != NULL ? &thread->previous->next : &threads.first) = thread->next;
    *(thread->next != NULL ? &thread->next->previous : &threads.last) = thread->previous;
}

void manyhands_run(struct thread *thread) {
    dequeue(thread);
    threads.run(thread);
}

static bool is_over(const struct thread *thread) {
    return thread->wait.is_over != NULL && thread->wait.is_over(&thread->wait);
}

static int result_of_wait(const struct thread *thread) {
    if (thread->is_cancelled && !thread->ignores_cancel && thread->wait.is_cancellable) {
        return ECANCELED;
    }
    if (is_over(thread)) return 0;
    return thread->wait.deadline <= clock_seen ? ETIMEDOUT : PENDING;
}

/* The first thread that can proceed. If there is none, sets the earliest deadline. */
static struct thread *first_ready(int64_t *deadline) {
    *deadline = NEVER;
    for (struct thread *thread = threads.first; thread != NULL; thread = thread->next) {
        if (thread->state == THREAD_RUNNING && thread != threads.current) continue;
        if (thread->state == THREAD_NEW || result_of_wait(thread) != PENDING) return thread;
        if (thread->wait.deadline < *deadline) *deadline = thread->wait.deadline;
    }
    return NULL;
}

/* Defined in OpenMP programs. */
void manyhands_omp_report_deadlock(const char *call) __attribute__((__weak__));

static _Noreturn void report_deadlock(void) {
    const char *call = threads.current->wait.call;
    if (manyhands_omp_report_deadlock != NULL) manyhands_omp_report_deadlock(call);
    if (threads.current != &threads.main) {
        manyhands_give_up("deadlock: during exception unwinding, a destructor cannot wait for the "
                          "main thread or another unwinding thread; it is blocked in ", call);
    }
    if (threads.first == threads.last) {
        manyhands_give_up("deadlock: the program's only thread is waiting for another thread in ",
                          call);
    }
    enum { LISTED_MAX = 8 };
    int listed = 0;
    for (struct thread *thread = threads.first; thread != NULL; thread = thread->next) {
        if (thread == &threads.main || listed++ >= LISTED_MAX) continue;
        manyhands_report("a thread waits in", thread->wait.call);
    }
    manyhands_give_up("deadlock: all threads wait for each other; the main thread is in ", call);
}

/* Runs other threads until the current one is next. Returns false if an alarm is due first. */
static bool run_others(void) {
    static unsigned switches;
    for (;;) {
        if (++switches % SWITCHES_PER_TICK == 0 && threads.run != NULL) manyhands_now();
        int64_t deadline;
        struct thread *next = first_ready(&deadline);
        if (next == threads.current) return true;
        if (next != NULL) {
            manyhands_run(next);
            continue;
        }
        int64_t alarm = manyhands_alarm_due_ns != NULL ? manyhands_alarm_due_ns() : -1;
        if (alarm >= 0 && alarm < deadline) return advance_clock(alarm), false;
        if (deadline == NEVER) report_deadlock();
        advance_clock(deadline);
    }
}

/* Queues the current thread until it is scheduled. Returns false if an alarm is due first. */
static bool yield_in_queue(void) {
    struct thread *self = threads.current;
    manyhands_enqueue(self);
    if (self != &threads.main) {
        self->was_suspended = false;
        manyhands_fiber_suspend();
        if (self->was_suspended) return true;
    }
    bool is_next = run_others();
    dequeue(self);
    return is_next;
}

int manyhands_wait(struct wait wait) {
    struct thread *self = threads.current;
    self->wait = wait;
    for (;;) {
        int result = result_of_wait(self);
        if (result != PENDING) return result;
        if (yield_in_queue()) continue;
        manyhands_alarm_fire();
        if (wait.is_over == NULL) return EINTR;
        /* The signal handler may have waited, too. */
        if (self->wait.call != wait.call) self->wait = wait;
    }
}

void manyhands_reschedule(void) {
    threads.current->wait = (struct wait){.call = "reschedule", .deadline = 0};
    yield_in_queue();
}

static bool has_changed(const struct wait *wait) {
    return *(volatile unsigned char *)wait->object != wait->value;
}

void manyhands_wait_for_change(const char *call, volatile void *byte) {
    int value = *(volatile unsigned char *)byte;
    manyhands_wait((struct wait){call, has_changed, (void *)byte, value, .deadline = NEVER});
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

/* Reports threads that are still runnable at exit, because they may have had work left. */
void manyhands_report_idle_threads(void) {
    for (struct thread *thread = threads.first; thread != NULL; thread = thread->next) {
        if (thread->state == THREAD_NEW && !thread->is_cancelled) {
            STUB("pthread_create: a thread never ran before the program ended; join it");
        } else if (thread->state == THREAD_SUSPENDED &&
                   (is_over(thread) || !thread->wait.deadline)) {
            STUB("pthread_create: the program ended while a thread was still running; join it");
        }
    }
}

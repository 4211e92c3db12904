/* Interval timers. The sandbox's clock does not advance during computation, so a timer can only
 * fire while the program waits. */
#include <signal.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "clocks.h"
#include "ours.h"
#include "signals.h"

#define MILLISECOND 1000000LL
/* Longer times are clamped, so that sums of nanoseconds cannot overflow. */
#define SECONDS_MAX (1LL << 32)

/* 2^35 ms is about a year. */
enum { ROUNDS_MAX = 35 };

/* Indexed by ITIMER_*. `due_ns` is 0 while a timer is disarmed. */
static struct timer {
    long long due_ns, interval_ns;
} timers[3];

static long long now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND + now.tv_nsec;
}

/* Negative if `time` is invalid. */
static long long to_ns(struct timeval time) {
    if (time.tv_sec < 0 || time.tv_usec < 0 || time.tv_usec >= 1000000) return -1;
    return (time.tv_sec < SECONDS_MAX ? time.tv_sec : SECONDS_MAX) * SECOND + time.tv_usec * 1000;
}
static struct timeval to_timeval(long long ns) {
    return (struct timeval){ns / SECOND, ns % SECOND / 1000};
}

long long manyhands_alarm_due_ns(void) {
    return timers[ITIMER_REAL].due_ns != 0 ? timers[ITIMER_REAL].due_ns : -1;
}

void manyhands_alarm_fire(void) {
    struct timer *timer = &timers[ITIMER_REAL];
    if (timer->due_ns == 0) return;
    long long late = now_ns() - timer->due_ns, interval = timer->interval_ns;
    if (late < 0) return;
    timer->due_ns = interval == 0 ? 0 : timer->due_ns + (late / interval + 1) * interval;
    manyhands_send_signal(SIGALRM, SI_KERNEL);
}

void manyhands_back_off(unsigned round, const char *reason) {
    long long due_ns = manyhands_alarm_due_ns();
    if (round >= ROUNDS_MAX && due_ns < 0) manyhands_give_up("deadlock: ", reason);
    long long span = MILLISECOND << (round < ROUNDS_MAX ? round : ROUNDS_MAX);
    long long left = due_ns < 0 ? span : due_ns - now_ns();
    if (left < span) span = left;
    if (span > 0) nanosleep(&(struct timespec){span / SECOND, span % SECOND}, NULL);
    manyhands_alarm_fire();
}

OURS int getitimer(int which, struct itimerval *into) {
    if (which < ITIMER_REAL || which > ITIMER_PROF) return refuse(EINVAL);
    long long left = timers[which].due_ns == 0 ? 0 : timers[which].due_ns - now_ns();
    /* An overdue timer is still armed. */
    if (timers[which].due_ns != 0 && left < 1000) left = 1000;
    *into = (struct itimerval){to_timeval(timers[which].interval_ns), to_timeval(left)};
    return 0;
}

OURS int setitimer(int which, const struct itimerval *restrict setting,
                   struct itimerval *restrict previous) {
    long long span = setting == NULL ? 0 : to_ns(setting->it_value);
    long long interval = setting == NULL ? 0 : to_ns(setting->it_interval);
    struct itimerval current;
    if (span < 0 || interval < 0 || getitimer(which, &current) != 0) return refuse(EINVAL);
    if (previous != NULL) *previous = current;
    timers[which] = span == 0 ? (struct timer){0} : (struct timer){now_ns() + span, interval};
    if (span > 0 && which == ITIMER_REAL) {
        STUB("alarm, setitimer: timers fire only while the program waits, not while it computes");
    } else if (span > 0) {
        STUB("setitimer: timers that measure CPU time never fire");
    }
    return 0;
}

OURS unsigned alarm(unsigned seconds) {
    struct itimerval previous;
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_sec = seconds}, &previous);
    struct timeval left = previous.it_value;
    return left.tv_sec + (left.tv_usec >= 500000 || (left.tv_sec == 0 && left.tv_usec > 0));
}

OURS unsigned ualarm(unsigned microseconds, unsigned interval) {
    struct itimerval setting = {{0, interval}, {0, microseconds}}, previous;
    if (setitimer(ITIMER_REAL, &setting, &previous) != 0) return -1;
    return to_ns(previous.it_value) / 1000;
}

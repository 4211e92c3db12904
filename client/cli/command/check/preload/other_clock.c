/* Preloaded into a native program, this changes every date and duration that it prints.
 *
 * The clocks stay behind the real ones, so that a wait until some time does not take longer. */
#define _GNU_SOURCE
#include <stdint.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/times.h>
#include <time.h>
#include <unistd.h>

enum { SPEED = 3, MILLION = 1000000, BILLION = 1000000000 };

/* It changes each field of a date. */
static const int64_t SHIFT_S = ((400 * 24 + 1) * 60 + 1) * 60 + 1;

static int64_t start_ns, start_date_ns;

static int64_t real_ns(clockid_t clock) {
    struct timespec now = {0};
    syscall(SYS_clock_gettime, clock, &now);
    return (int64_t)now.tv_sec * BILLION + now.tv_nsec;
}

static int64_t clock_ns(clockid_t clock) {
    if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID || clock < 0) {
        return SPEED * real_ns(clock);
    }
    if (start_ns == 0) {
        start_date_ns = real_ns(CLOCK_REALTIME) - SHIFT_S * BILLION;
        start_ns = real_ns(CLOCK_MONOTONIC);
    }
    int is_date = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
    return (is_date ? start_date_ns : BILLION) + SPEED * (real_ns(CLOCK_MONOTONIC) - start_ns);
}

static struct timeval to_timeval(int64_t ns) {
    return (struct timeval){ns / BILLION, ns % BILLION / 1000};
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int64_t ns = clock_ns(clock);
    *now = (struct timespec){ns / BILLION, ns % BILLION};
    return 0;
}

/* The declaration of this function differs between versions of glibc. */
int time_of_day(struct timeval *now, void *zone) __asm__("gettimeofday");
int time_of_day(struct timeval *now, void *zone) {
    syscall(SYS_gettimeofday, NULL, zone);
    if (now) *now = to_timeval(clock_ns(CLOCK_REALTIME));
    return 0;
}

time_t time(time_t *copy) {
    time_t now = clock_ns(CLOCK_REALTIME) / BILLION;
    return copy ? *copy = now : now;
}

clock_t clock(void) { return clock_ns(CLOCK_PROCESS_CPUTIME_ID) / (BILLION / CLOCKS_PER_SEC); }

clock_t times(struct tms *used) {
    struct tms real;
    clock_t now = syscall(SYS_times, &real);
    if (used) *used = (struct tms){SPEED * real.tms_utime, SPEED * real.tms_stime, 0, 0};
    return SPEED * now;
}

int getrusage(__rusage_who_t who, struct rusage *used) {
    if (syscall(SYS_getrusage, who, used) != 0) return -1;
    struct timeval *both[] = {&used->ru_utime, &used->ru_stime};
    for (int i = 0; i < 2; i++) {
        int64_t real_us = (int64_t)both[i]->tv_sec * MILLION + both[i]->tv_usec;
        *both[i] = to_timeval(SPEED * 1000 * real_us);
    }
    return 0;
}

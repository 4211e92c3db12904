/* Clocks with Linux's identifiers and units, and the time zone, which is always UTC. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/times.h>
#include <time.h>
#include <unistd.h>
#include <wasi/api.h>

#include "ours.h"

#define SECOND 1000000000LL

static char utc[] = "UTC";
OURS char *tzname[2] = {utc, utc};
OURS int daylight = 0;
OURS long timezone = 0;

static void check_zone(void) {
    const char *zone = getenv("TZ");
    if (zone == NULL) return;
    zone += *zone == ':';
    if (strncmp(zone, "Etc/", 4) == 0) zone += 4;
    if (strncmp(zone, "UTC", 3) == 0 || strncmp(zone, "GMT", 3) == 0) zone += 3;
    if (zone[strspn(zone, "+-0:")] != '\0') STUB("localtime, mktime: ignore TZ and use UTC");
}
OURS void tzset(void) { check_zone(); }

/* `localtime` and `mktime` ask this for the offset from UTC. */
void __real___secs_to_zone(long long, int, int *, int *, long *, const char **);
void __wrap___secs_to_zone(long long time, int is_local, int *is_summer, int *offset,
                           long *other_offset, const char **name) {
    check_zone();
    __real___secs_to_zone(time, is_local, is_summer, offset, other_offset, name);
}

/* All clocks of the sandbox show the calendar time, so CPU time counts from its first use. */
static long long cpu_time_ns(void) {
    static __wasi_timestamp_t start;
    static bool is_started;
    __wasi_timestamp_t now = 0;
    if (!is_started) is_started = __wasi_clock_time_get(__WASI_CLOCKID_MONOTONIC, 1, &start) == 0;
    return __wasi_clock_time_get(__WASI_CLOCKID_MONOTONIC, 1, &now) == 0 ? now - start : 0;
}

/* wasi-libc's identifier of a clock, which is an address, or 0. Precompiled libraries pass those. */
static clockid_t wasi_clock(clockid_t clock) {
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) return (int)&_CLOCK_REALTIME;
    if (clock > CLOCK_REALTIME && clock <= CLOCK_BOOTTIME) return (int)&_CLOCK_MONOTONIC;
    return clock >= 1024 ? clock : 0;
}

__typeof__(clock_gettime) __real_clock_gettime, __real_clock_getres;

int __wrap_clock_gettime(clockid_t clock, struct timespec *into) {
    if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) {
        long long used = cpu_time_ns();
        *into = (struct timespec){used / SECOND, used % SECOND};
        return 0;
    }
    return wasi_clock(clock) == 0 ? refuse(EINVAL) : __real_clock_gettime(wasi_clock(clock), into);
}
int __wrap_clock_getres(clockid_t clock, struct timespec *into) {
    if (wasi_clock(clock) == 0) return refuse(EINVAL);
    return into == NULL ? 0 : __real_clock_getres(wasi_clock(clock), into);
}
OURS int clock_getcpuclockid(pid_t process, clockid_t *into) {
    if (process != 0 && process != getpid()) return ESRCH;
    return *into = CLOCK_PROCESS_CPUTIME_ID, 0;
}

OURS clock_t clock(void) { return cpu_time_ns() / (SECOND / CLOCKS_PER_SEC); }

OURS clock_t times(struct tms *into) {
    clock_t ticks = cpu_time_ns() / (SECOND / sysconf(_SC_CLK_TCK));
    if (into != NULL) *into = (struct tms){.tms_utime = ticks};
    return ticks;
}

OURS int getrusage(int who, struct rusage *into) {
    memset(into, 0, sizeof *into);
    /* Old programs pass Linux's numbers. */
    if (who == RUSAGE_CHILDREN || who == -1) return 0;
    if (who != RUSAGE_SELF && who != 0) return refuse(EINVAL);
    long long used = cpu_time_ns();
    into->ru_utime = (struct timeval){used / SECOND, used % SECOND / 1000};
    into->ru_maxrss = __builtin_wasm_memory_size(0) * 64;
    return 0;
}

OURS int clock_settime(clockid_t clock, const struct timespec *time) { return refuse(EPERM); }
OURS int settimeofday(const struct timeval *time, const void *zone) { return refuse(EPERM); }

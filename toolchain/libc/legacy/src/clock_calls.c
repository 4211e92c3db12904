/* Supports Linux's clock identifiers, and checks the time zone, which is always UTC. */
#include <time.h>

#include "clocks.h"
#include "ours.h"

/* `localtime` and `mktime` call this to get the offset from UTC. */
void __real___secs_to_zone(long long, int, int *, int *, long *, const char **);
void __wrap___secs_to_zone(long long time, int is_local, int *is_dst, int *offset,
                           long *other_offset, const char **name) {
    manyhands_check_zone();
    __real___secs_to_zone(time, is_local, is_dst, offset, other_offset, name);
}

/* Returns wasi-libc's clock ID (an address), or 0. Precompiled libraries pass such IDs already. */
static clockid_t wasi_clock(clockid_t clock) {
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) return (int)&_CLOCK_REALTIME;
    if (clock > CLOCK_REALTIME && clock <= CLOCK_BOOTTIME) return (int)&_CLOCK_MONOTONIC;
    return clock >= 1024 ? clock : 0;
}

__typeof__(clock_gettime) __real_clock_gettime, __real_clock_getres;

OURS int __wrap_clock_gettime(clockid_t clock, struct timespec *into) {
    if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) {
        long long used = manyhands_cpu_time_ns();
        *into = (struct timespec){used / SECOND, used % SECOND};
        return 0;
    }
    return wasi_clock(clock) == 0 ? refuse(EINVAL) : __real_clock_gettime(wasi_clock(clock), into);
}
OURS int __wrap_clock_getres(clockid_t clock, struct timespec *into) {
    if (wasi_clock(clock) == 0) return refuse(EINVAL);
    return into == NULL ? 0 : __real_clock_getres(wasi_clock(clock), into);
}

/* The time zone, resource usage, and setting the clock. */
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "clocks.h"
#include "ours.h"

static char utc[] = "UTC";
OURS char *tzname[2] = {utc, utc};
OURS int daylight = 0;
OURS long timezone = 0;

OURS void tzset(void) { manyhands_check_zone(); }

OURS int clock_getcpuclockid(pid_t process, clockid_t *into) {
    if (process != 0 && process != getpid()) return ESRCH;
    return *into = CLOCK_PROCESS_CPUTIME_ID, 0;
}

OURS int getrusage(int who, struct rusage *into) {
    memset(into, 0, sizeof *into);
    /* Old programs pass Linux's numbers. */
    if (who == RUSAGE_CHILDREN || who == -1) return 0;
    if (who != RUSAGE_SELF && who != 0) return refuse(EINVAL);
    long long used = manyhands_cpu_time_ns();
    into->ru_utime = (struct timeval){used / SECOND, used % SECOND / 1000};
    into->ru_maxrss = __builtin_wasm_memory_size(0) * 64;
    return 0;
}

OURS int clock_settime(clockid_t clock, const struct timespec *time) { return refuse(EPERM); }
OURS int settimeofday(const struct timeval *time, const struct timezone *zone) {
    return refuse(EPERM);
}

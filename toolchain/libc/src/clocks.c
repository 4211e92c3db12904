/* The CPU clock, and the check of the time zone, which is always UTC. */
#include "clocks.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

#include "ours.h"

void manyhands_check_zone(void) {
    const char *zone = getenv("TZ");
    if (zone == NULL) return;
    zone += *zone == ':';
    if (strncmp(zone, "Etc/", 4) == 0) zone += 4;
    if (strncmp(zone, "UTC", 3) == 0 || strncmp(zone, "GMT", 3) == 0) zone += 3;
    if (zone[strspn(zone, "+-0:")] != '\0') STUB("localtime, mktime: TZ is ignored; times are UTC");
}

long long manyhands_idle_ns;

long long manyhands_clock_ns(void) {
    __wasi_timestamp_t now;
    return __wasi_clock_time_get(__WASI_CLOCKID_MONOTONIC, 1, &now) == 0 ? now : 0;
}

/* All sandbox clocks return the calendar time, so CPU time is measured from the first call. It
 * starts at a fraction of a millisecond that differs between units, as after a real start-up. */
long long manyhands_cpu_time_ns(void) {
    static long long start;
    static bool is_started;
    if (!is_started) {
        long long now = manyhands_clock_ns();
        is_started = true, start = now - now % (SECOND / 1000) - manyhands_idle_ns;
    }
    return manyhands_clock_ns() - manyhands_idle_ns - start;
}

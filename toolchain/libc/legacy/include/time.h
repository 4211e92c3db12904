/* <time.h> with Linux's clocks and the time zone, which is UTC. */
#include_next <time.h>
#ifndef MANYHANDS_TIME_H
#define MANYHANDS_TIME_H
#define __NEED_pid_t
#include <bits/alltypes.h>
#undef CLOCK_REALTIME
#undef CLOCK_MONOTONIC
#undef CLOCK_PROCESS_CPUTIME_ID
#undef CLOCK_THREAD_CPUTIME_ID
#undef CLOCKS_PER_SEC
#define CLOCK_REALTIME 0
#define CLOCK_MONOTONIC 1
#define CLOCK_PROCESS_CPUTIME_ID 2
#define CLOCK_THREAD_CPUTIME_ID 3
#define CLOCK_MONOTONIC_RAW 4
#define CLOCK_REALTIME_COARSE 5
#define CLOCK_MONOTONIC_COARSE 6
#define CLOCK_BOOTTIME 7
#define CLOCKS_PER_SEC ((clock_t)1000000)
#ifdef __cplusplus
extern "C" {
#endif
extern char *tzname[2];
extern int daylight;
extern long timezone;
void tzset(void);
int clock_getcpuclockid(pid_t, clockid_t *);
int clock_settime(clockid_t, const struct timespec *);
#ifdef __cplusplus
}
#endif
#endif

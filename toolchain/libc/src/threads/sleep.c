/* Sleeping, during which other threads run. It takes no real time: the logical clock advances. */
#include <sched.h>
#include <unistd.h>

#include "scheduler.h"

OURS const bool manyhands_can_wait = true;

OURS int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time,
                         struct timespec *left) {
    if (!is_valid_time(time) || time->tv_sec < 0) return EINVAL;
    int64_t start = manyhands_now(), length = manyhands_nanoseconds(time);
    if (flags & TIMER_ABSTIME) length = length > start ? length - start : 0;
    if (manyhands_sleep((uint64_t)length) == 0) return 0;
    if (left != NULL && !(flags & TIMER_ABSTIME)) {
        int64_t rest = length - (manyhands_now() - start);
        *left = rest > 0 ? (struct timespec){rest / SECOND, rest % SECOND} : (struct timespec){0};
    }
    return EINTR;
}

OURS int nanosleep(const struct timespec *time, struct timespec *left) {
    int error = clock_nanosleep(CLOCK_MONOTONIC, 0, time, left);
    return error == 0 ? 0 : refuse(error);
}

OURS int usleep(useconds_t microseconds) {
    struct timespec time = {microseconds / 1000000, (long)(microseconds % 1000000) * 1000};
    return nanosleep(&time, NULL);
}

OURS unsigned sleep(unsigned seconds) {
    struct timespec time = {seconds, 0};
    return nanosleep(&time, &time) == 0 ? 0 : (unsigned)time.tv_sec;
}

OURS int sched_yield(void) {
    manyhands_yield("sched_yield");
    return 0;
}
OURS int pthread_yield(void) { return sched_yield(); }

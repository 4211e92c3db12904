// `wait` and `notify` of atomics, on which latches, barriers and semaphores are built.
//
// libc++'s portable version polls, and would hide a deadlock. Here all atomics share one condition
// variable; the callers in libc++'s headers check their value again after each wake-up.
#include "config.h"

#if IS_KNOWN_LIBCXX && defined(MANYHANDS_HAS_THREADS)
#include <__atomic/atomic_sync.h>
#include <__atomic/atomic_sync_timed.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>

static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t notified = PTHREAD_COND_INITIALIZER;
static std::__cxx_contention_t notifications;

constexpr uint64_t NO_TIMEOUT = UINT64_MAX, NANOSECONDS = 1'000'000'000;

static void wait_if_equal(const void *address, const void *old, size_t size, uint64_t timeout) {
    pthread_mutex_lock(&guard);
    bool is_unchanged = memcmp(address, old, size) == 0;
    if (is_unchanged && timeout == NO_TIMEOUT) {
        pthread_cond_wait(&notified, &guard);
    } else if (is_unchanged) {
        timespec deadline;
        clock_gettime(CLOCK_REALTIME, &deadline);
        uint64_t fraction = deadline.tv_nsec + timeout % NANOSECONDS;
        deadline.tv_sec += timeout / NANOSECONDS + fraction / NANOSECONDS;
        deadline.tv_nsec = fraction % NANOSECONDS;
        pthread_cond_timedwait(&notified, &guard, &deadline);
    }
    pthread_mutex_unlock(&guard);
}

static void notify() {
    pthread_mutex_lock(&guard);
    notifications++;
    pthread_mutex_unlock(&guard);
    pthread_cond_broadcast(&notified);
}

_LIBCPP_BEGIN_NAMESPACE_STD

__cxx_contention_t __atomic_monitor_global(const void *) noexcept { return notifications; }
void __atomic_notify_one_global_table(const void *) noexcept { notify(); }
void __atomic_notify_all_global_table(const void *) noexcept { notify(); }
void __atomic_wait_global_table(const void *, __cxx_contention_t old) noexcept {
    wait_if_equal(&notifications, &old, sizeof old, NO_TIMEOUT);
}
void __atomic_wait_global_table_with_timeout(const void *, __cxx_contention_t old,
                                             uint64_t timeout) noexcept {
    wait_if_equal(&notifications, &old, sizeof old, timeout);
}

// The headers call these for atomics of this size.
constexpr size_t SIZE = sizeof(__cxx_contention_t);

template <> void __atomic_notify_one_native<SIZE>(const void *) noexcept { notify(); }
template <> void __atomic_notify_all_native<SIZE>(const void *) noexcept { notify(); }
template <> void __atomic_wait_native<SIZE>(const void *address, const void *old) noexcept {
    wait_if_equal(address, old, SIZE, NO_TIMEOUT);
}
template <>
void __atomic_wait_native_with_timeout<SIZE>(const void *address, const void *old,
                                             uint64_t timeout) noexcept {
    wait_if_equal(address, old, SIZE, timeout);
}

_LIBCPP_END_NAMESPACE_STD
#endif

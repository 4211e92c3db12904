/* <pthread.h> with glibc's extensions. Threads are cooperative: see `src/threads/scheduler.h`. */
#include_next <pthread.h>
#ifndef MANYHANDS_PTHREAD_H
#define MANYHANDS_PTHREAD_H
#undef pthread_cleanup_push
#undef pthread_cleanup_pop
#include <bits/pthread_cleanup.h>
#ifdef __cplusplus
extern "C" {
#endif

#define PTHREAD_MUTEX_ADAPTIVE_NP PTHREAD_MUTEX_NORMAL
#define PTHREAD_MUTEX_RECURSIVE_NP PTHREAD_MUTEX_RECURSIVE
#define PTHREAD_MUTEX_ERRORCHECK_NP PTHREAD_MUTEX_ERRORCHECK
#define PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP {{{0, PTHREAD_MUTEX_RECURSIVE}}}
#define PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP {{{0, PTHREAD_MUTEX_ERRORCHECK}}}
#ifndef PTHREAD_STACK_MIN
#define PTHREAD_STACK_MIN 2048
#endif

struct cpu_set_t;
int pthread_attr_setaffinity_np(pthread_attr_t *, size_t, const struct cpu_set_t *);
int pthread_cond_clockwait(pthread_cond_t *__restrict, pthread_mutex_t *__restrict, clockid_t,
                           const struct timespec *__restrict);
int pthread_mutex_clocklock(pthread_mutex_t *, clockid_t, const struct timespec *);
int pthread_rwlock_clockrdlock(pthread_rwlock_t *, clockid_t, const struct timespec *);
int pthread_rwlock_clockwrlock(pthread_rwlock_t *, clockid_t, const struct timespec *);
int pthread_clockjoin_np(pthread_t, void **, clockid_t, const struct timespec *);
int pthread_yield(void);

#ifdef __cplusplus
}
#endif
#endif

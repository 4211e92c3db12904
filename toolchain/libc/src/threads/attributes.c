/* Attributes of threads and of locks. */
#include <limits.h>
#include <pthread.h>

#include "scheduler.h"

/* Indices into `__s` and `__i`, as in musl, whose other attribute functions are linked too. */
enum { STACK_SIZE = 0, DETACH_STATE = 3 * sizeof(size_t) / sizeof(int) };

size_t manyhands_requested_stack_bytes(const pthread_attr_t *attributes) {
    return attributes->__u.__s[STACK_SIZE];
}

OURS int pthread_attr_init(pthread_attr_t *attributes) {
    *attributes = (pthread_attr_t){0};
    return 0;
}
OURS int pthread_attr_setstacksize(pthread_attr_t *attributes, size_t size) {
    if (size < PTHREAD_STACK_MIN) return EINVAL;
    attributes->__u.__s[STACK_SIZE] = size;
    return 0;
}
OURS int pthread_attr_getstacksize(const pthread_attr_t *restrict attributes, size_t *restrict to) {
    size_t requested = manyhands_requested_stack_bytes(attributes);
    *to = requested != 0 ? requested : 8 << 20;
    return 0;
}
OURS int pthread_attr_setdetachstate(pthread_attr_t *attributes, int state) {
    if (state != PTHREAD_CREATE_JOINABLE && state != PTHREAD_CREATE_DETACHED) return EINVAL;
    attributes->__u.__i[DETACH_STATE] = state;
    return 0;
}
OURS int pthread_attr_getdetachstate(const pthread_attr_t *attributes, int *to) {
    *to = attributes->__u.__i[DETACH_STATE];
    return 0;
}

OURS int pthread_mutexattr_init(pthread_mutexattr_t *attributes) {
    attributes->__attr = PTHREAD_MUTEX_DEFAULT;
    return 0;
}
OURS int pthread_mutexattr_settype(pthread_mutexattr_t *attributes, int type) {
    if (type < PTHREAD_MUTEX_NORMAL || type > PTHREAD_MUTEX_ERRORCHECK) return EINVAL;
    attributes->__attr = (unsigned)type;
    return 0;
}
OURS int pthread_mutexattr_gettype(const pthread_mutexattr_t *restrict attributes,
                                   int *restrict to) {
    *to = (int)attributes->__attr;
    return 0;
}

/* These make no difference with one process, one CPU, and clocks that all show the same time. */
#define NO_EFFECT(name, ...) OURS int name(__VA_ARGS__) { return 0; }
NO_EFFECT(pthread_attr_destroy, pthread_attr_t *attributes)
NO_EFFECT(pthread_attr_setscope, pthread_attr_t *attributes, int scope)
NO_EFFECT(pthread_attr_setinheritsched, pthread_attr_t *attributes, int inherit)
NO_EFFECT(pthread_attr_setguardsize, pthread_attr_t *attributes, size_t size)
NO_EFFECT(pthread_attr_setaffinity_np, pthread_attr_t *attributes, size_t size, const cpu_set_t *on)
NO_EFFECT(pthread_mutexattr_destroy, pthread_mutexattr_t *attributes)
NO_EFFECT(pthread_mutexattr_setpshared, pthread_mutexattr_t *attributes, int is_shared)
NO_EFFECT(pthread_mutexattr_setrobust, pthread_mutexattr_t *attributes, int is_robust)
NO_EFFECT(pthread_mutexattr_setprotocol, pthread_mutexattr_t *attributes, int protocol)
NO_EFFECT(pthread_condattr_init, pthread_condattr_t *attributes)
NO_EFFECT(pthread_condattr_destroy, pthread_condattr_t *attributes)
NO_EFFECT(pthread_condattr_setclock, pthread_condattr_t *attributes, clockid_t clock)
NO_EFFECT(pthread_condattr_setpshared, pthread_condattr_t *attributes, int is_shared)
NO_EFFECT(pthread_rwlockattr_init, pthread_rwlockattr_t *attributes)
NO_EFFECT(pthread_rwlockattr_destroy, pthread_rwlockattr_t *attributes)

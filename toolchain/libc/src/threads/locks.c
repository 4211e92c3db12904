/* Mutexes, read-write locks and spin locks. */
#include "scheduler.h"

#define self (manyhands_threads.current)

/* Every lock begins with a count: 0 if it is free, and WRITING if a writer holds it. */
enum { WRITING = -1 };

/* A thread that polls under a lock never blocks, so it yields after this many acquisitions. The
 * number is prime, so that a loop with several locks yields at each of them in rotation. */
enum { LOCKS_PER_YIELD = 1021 };

static void count_acquisition(void) {
    static unsigned acquisitions;
    if (manyhands_threads.first != NULL && ++acquisitions % LOCKS_PER_YIELD == 0) {
        /* Reading the clock advances it, so that a sleeping thread wakes while this one works. */
        manyhands_now();
        manyhands_reschedule();
    }
}

static bool is_free(const struct wait *wait) { return *(int *)wait->object == 0; }
static bool is_readable(const struct wait *wait) { return *(int *)wait->object != WRITING; }

static int wait_for(const char *call, bool (*is_over)(const struct wait *), void *lock,
                    const struct timespec *abstime) {
    if (!is_valid_time(abstime)) return EINVAL;
    int64_t deadline = manyhands_nanoseconds(abstime);
    return manyhands_wait((struct wait){call, is_over, lock, .deadline = deadline});
}

/* The deadline of an attempt that must not block, even if the thread has yielded on the way. */
static const struct timespec at_once;

/* A program may retry forever, so each failed attempt must advance the clock. */
static int busy(const char *call) {
    manyhands_yield(call);
    return EBUSY;
}

/* The order of the fields is that of the initialisers in <pthread.h>. */
struct __attribute__((__may_alias__)) mutex {
    int count, type;
    struct thread *owner;
};
_Static_assert(sizeof(struct mutex) <= sizeof(pthread_mutex_t), "it is stored in one");

OURS int pthread_mutex_init(pthread_mutex_t *restrict mutex,
                            const pthread_mutexattr_t *restrict attributes) {
    *(struct mutex *)mutex = (struct mutex){.type = attributes ? (int)attributes->__attr : 0};
    return 0;
}

OURS int pthread_mutex_destroy(pthread_mutex_t *mutex) {
    return ((struct mutex *)mutex)->count > 0 ? EBUSY : 0;
}

OURS int pthread_mutex_timedlock(pthread_mutex_t *restrict handle,
                                 const struct timespec *restrict abstime) {
    struct mutex *mutex = (struct mutex *)handle;
    count_acquisition();
    if (mutex->count > 0 && !(mutex->owner == self && mutex->type == PTHREAD_MUTEX_RECURSIVE)) {
        if (mutex->owner == self && mutex->type == PTHREAD_MUTEX_ERRORCHECK) return EDEADLK;
        int error = wait_for("pthread_mutex_lock", is_free, mutex, abstime);
        if (error != 0) return error;
    }
    mutex->count++;
    mutex->owner = self;
    return 0;
}

OURS int pthread_mutex_lock(pthread_mutex_t *mutex) { return pthread_mutex_timedlock(mutex, NULL); }

OURS int pthread_mutex_trylock(pthread_mutex_t *handle) {
    struct mutex *mutex = (struct mutex *)handle;
    if (mutex->count > 0 && mutex->owner != self) return busy("pthread_mutex_trylock");
    if (mutex->count > 0 && mutex->type != PTHREAD_MUTEX_RECURSIVE) return EBUSY;
    return pthread_mutex_timedlock(handle, &at_once) == 0 ? 0 : EBUSY;
}

OURS int pthread_mutex_unlock(pthread_mutex_t *handle) {
    struct mutex *mutex = (struct mutex *)handle;
    bool is_owner = mutex->count > 0 && mutex->owner == self;
    if (!is_owner && mutex->type != PTHREAD_MUTEX_NORMAL) return EPERM;
    /* Like glibc, a normal mutex lets any thread unlock it. */
    if (mutex->count > 0) mutex->count--;
    return 0;
}

struct __attribute__((__may_alias__)) rwlock {
    int count;
    struct thread *writer;
};
_Static_assert(sizeof(struct rwlock) <= sizeof(pthread_rwlock_t), "it is stored in one");

OURS int pthread_rwlock_init(pthread_rwlock_t *restrict lock,
                             const pthread_rwlockattr_t *restrict attributes) {
    *(struct rwlock *)lock = (struct rwlock){0, NULL};
    return 0;
}

OURS int pthread_rwlock_destroy(pthread_rwlock_t *lock) { return (void)lock, 0; }

static int lock_rw(pthread_rwlock_t *handle, bool writes, const struct timespec *abstime) {
    struct rwlock *lock = (struct rwlock *)handle;
    if (lock->writer == self) return EDEADLK;
    count_acquisition();
    if (writes ? lock->count != 0 : lock->count == WRITING) {
        int error = wait_for("pthread_rwlock", writes ? is_free : is_readable, lock, abstime);
        if (error != 0) return error;
    }
    *lock = writes ? (struct rwlock){WRITING, self} : (struct rwlock){lock->count + 1, NULL};
    return 0;
}

OURS int pthread_rwlock_rdlock(pthread_rwlock_t *lock) { return lock_rw(lock, false, NULL); }
OURS int pthread_rwlock_wrlock(pthread_rwlock_t *lock) { return lock_rw(lock, true, NULL); }
OURS int pthread_rwlock_timedrdlock(pthread_rwlock_t *restrict lock,
                                    const struct timespec *restrict abstime) {
    return lock_rw(lock, false, abstime);
}
OURS int pthread_rwlock_timedwrlock(pthread_rwlock_t *restrict lock,
                                    const struct timespec *restrict abstime) {
    return lock_rw(lock, true, abstime);
}
OURS int pthread_rwlock_tryrdlock(pthread_rwlock_t *lock) {
    return lock_rw(lock, false, &at_once) == 0 ? 0 : busy("pthread_rwlock_tryrdlock");
}
OURS int pthread_rwlock_trywrlock(pthread_rwlock_t *lock) {
    return lock_rw(lock, true, &at_once) == 0 ? 0 : busy("pthread_rwlock_trywrlock");
}

OURS int pthread_rwlock_unlock(pthread_rwlock_t *handle) {
    struct rwlock *lock = (struct rwlock *)handle;
    if (lock->count == 0) return EPERM;
    *lock = (struct rwlock){lock->count == WRITING ? 0 : lock->count - 1, NULL};
    return 0;
}

OURS int pthread_spin_init(pthread_spinlock_t *lock, int is_shared) {
    return (void)is_shared, *lock = 0;
}
OURS int pthread_spin_destroy(pthread_spinlock_t *lock) { return (void)lock, 0; }
OURS int pthread_spin_lock(pthread_spinlock_t *lock) {
    count_acquisition();
    if (*lock != 0) wait_for("pthread_spin_lock", is_free, lock, NULL);
    *lock = 1;
    return 0;
}
OURS int pthread_spin_trylock(pthread_spinlock_t *lock) {
    count_acquisition();
    return *lock != 0 ? busy("pthread_spin_trylock") : (*lock = 1, 0);
}
OURS int pthread_spin_unlock(pthread_spinlock_t *lock) {
    return *lock = 0;
}

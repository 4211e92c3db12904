/* The pthread functions that a program can use without creating a thread. */
#include <signal.h>
#include <stdio.h>

#include "scheduler.h"

#define threads manyhands_threads

OURS pthread_t pthread_self(void) { return id_of(threads.current); }
OURS int (pthread_equal)(pthread_t one, pthread_t other) { return one == other; }

OURS int pthread_kill(pthread_t thread, int number) {
    if (number == 0) return 0;
    if (thread == pthread_self()) return raise(number) == 0 ? 0 : errno;
    STUB("pthread_kill: fails with ESRCH, as a thread can only signal itself");
    return ESRCH;
}

/* No process is ever forked, and names and hints change no result. */
OURS int pthread_atfork(void (*before)(void), void (*parent)(void), void (*child)(void)) {
    return (void)before, (void)parent, (void)child, 0;
}
OURS int pthread_setname_np(pthread_t thread, const char *name) {
    return (void)thread, (void)name, 0;
}
OURS int pthread_setconcurrency(int level) { return level < 0 ? EINVAL : 0; }
OURS int pthread_setaffinity_np(pthread_t thread, size_t size, const cpu_set_t *cpus) {
    return (void)thread, (void)size, (void)cpus, 0;
}

enum { ONCE_NEW = PTHREAD_ONCE_INIT, ONCE_RUNNING, ONCE_DONE };

static bool is_not_running(const struct wait *wait) {
    return *(pthread_once_t *)wait->object != ONCE_RUNNING;
}

int manyhands_once(pthread_once_t *once, void (*initialise)(void)) {
    if (*once == ONCE_RUNNING) {
        manyhands_wait((struct wait){"pthread_once", is_not_running, once, .deadline = NEVER});
    }
    if (*once == ONCE_DONE) return 0;
    *once = ONCE_RUNNING;
    initialise();
    *once = ONCE_DONE;
    return 0;
}
OURS int pthread_once(pthread_once_t *once, void (*initialise)(void)) {
    return manyhands_once(once, initialise);
}

void manyhands_push_cleanup(struct manyhands_cleanup *cleanup) {
    cleanup->outer = threads.current->cleanups;
    threads.current->cleanups = cleanup;
}

void manyhands_pop_cleanup(int is_run) {
    struct manyhands_cleanup *cleanup = threads.current->cleanups;
    threads.current->cleanups = cleanup->outer;
    if (is_run) cleanup->handler(cleanup->argument);
}

/* Another thread can use the stream only if this one waits while it holds the lock. */
OURS void flockfile(FILE *stream) { (void)stream; }
OURS int ftrylockfile(FILE *stream) { return (void)stream, 0; }
OURS void funlockfile(FILE *stream) { (void)stream; }

// Threads that start when another one waits, and watchdogs that must not fire.
// flags: -pthread
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static atomic_int is_done;

static pthread_t start(void *(*body)(void *), long argument) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, body, (void *)argument) != 0) abort();
    return thread;
}

static long join(pthread_t thread) {
    void *result;
    if (pthread_join(thread, &result) != 0) abort();
    return (long)result;
}

static void say(void *text) { puts(text); }

static void *watchdog(void *unused) {
    sleep(3600);
    puts("timeout");
    exit(1);
}

static void *polling_watchdog(void *unused) {
    poll(NULL, 0, 3600000);
    exit(2);
}

static void *watchdog_with_cleanup(void *unused) {
    pthread_cleanup_push(say, "cleaned up");
    watchdog(unused);
    pthread_cleanup_pop(0);
    return NULL;
}

static void *waiting_watchdog(void *unused) {
    struct timespec until = {time(NULL) + 3600, 0};
    int error = 0;
    pthread_mutex_lock(&mutex);
    while (!is_done && error == 0) error = pthread_cond_timedwait(&changed, &mutex, &until);
    pthread_mutex_unlock(&mutex);
    return (void *)(long)error;
}

static void *nap(void *milliseconds) {
    usleep(1000 * (long)milliseconds);
    return milliseconds;
}

static void watchdogs(void) {
    pthread_detach(start(watchdog, 0));
    pthread_detach(start(polling_watchdog, 0));
    pthread_t cancelled = start(watchdog, 0);
    printf("nap %ld\n", join(start(nap, 5)));
    pthread_cancel(cancelled);
    printf("cancelled %d\n", join(cancelled) == (long)PTHREAD_CANCELED);
    cancelled = start(watchdog_with_cleanup, 0);
    pthread_cancel(cancelled);
    join(cancelled);
    pthread_t waiting = start(waiting_watchdog, 0);
    pthread_mutex_lock(&mutex);
    is_done = 1;
    pthread_cond_signal(&changed);
    pthread_mutex_unlock(&mutex);
    printf("stopped %ld\n", join(waiting));
}

static _Thread_local int counter = 10;
static _Thread_local _Alignas(64) char block[300];
static pthread_key_t key;
static sem_t finished;

static void *count(void *more) {
    int is_fresh = block[299] == 0 && (size_t)block % 64 == 0 && pthread_getspecific(key) == NULL;
    counter += (long)more, block[299] = 1, errno = EDOM;
    pthread_setspecific(key, "destroyed");
    sem_post(&finished);
    pthread_exit((void *)(long)(is_fresh ? counter : -1));
}

static void local_variables(void) {
    pthread_key_create(&key, say);
    pthread_setspecific(key, "main");
    sem_init(&finished, 0, 0);
    counter = 100;
    for (long i = 1; i <= 2; i++) {
        pthread_t thread = start(count, i);
        errno = 0;
        sem_wait(&finished);
        int error = errno;
        printf("counter %ld, errno %d\n", join(thread), error);
    }
    printf("%s: %d\n", (char *)pthread_getspecific(key), counter);
}

static int queue[100], queued, taken, is_closed;

static void *consume(void *unused) {
    long sum = 0;
    pthread_mutex_lock(&mutex);
    while (taken < queued || !is_closed) {
        if (taken < queued) sum += queue[taken++];
        else pthread_cond_wait(&changed, &mutex);
    }
    pthread_mutex_unlock(&mutex);
    return (void *)sum;
}

static void work_queue(void) {
    pthread_t one = start(consume, 0), other = start(consume, 0);
    for (int i = 1; i <= 100; i++) {
        pthread_mutex_lock(&mutex);
        queue[queued++] = i, is_closed = i == 100;
        pthread_cond_broadcast(&changed);
        pthread_mutex_unlock(&mutex);
    }
    printf("consumed %ld\n", join(one) + join(other));
}

static pthread_barrier_t barrier;
static atomic_int arrived;

static void *meet(void *unused) {
    arrived++;
    pthread_barrier_wait(&barrier);
    return (void *)(long)arrived;
}

static void *try_lock(void *unused) {
    return (void *)(long)(pthread_mutex_trylock(&mutex) == EBUSY);
}
static void *finish(void *unused) { return is_done = 2, NULL; }

static void locks(void) {
    pthread_barrier_init(&barrier, NULL, 3);
    pthread_t threads[] = {start(meet, 0), start(meet, 0), start(meet, 0)};
    for (int i = 0; i < 3; i++) printf("met %ld\n", join(threads[i]));
    pthread_mutex_lock(&mutex);
    printf("busy %ld\n", join(start(try_lock, 0)));
    pthread_mutex_unlock(&mutex);
    pthread_mutex_t checked = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP;
    pthread_mutex_t recursive = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;
    printf("not owner %d\n", pthread_mutex_unlock(&checked) == EPERM);
    pthread_mutex_lock(&checked), pthread_mutex_lock(&recursive);
    printf("again %d %d\n", pthread_mutex_lock(&checked) == EDEADLK,
           pthread_mutex_lock(&recursive));
    pthread_t polled = start(finish, 0);
    while (is_done != 2) sched_yield();
    join(polled);
}

int main(void) {
    watchdogs();
    local_variables();
    work_queue();
    locks();
    pthread_t threads[] = {start(nap, 30), start(nap, 10), start(nap, 20)};
    for (int i = 0; i < 3; i++) printf("nap %ld\n", join(threads[i]));
}

// Threads that wait for each other many times.
// flags: -pthread
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

static sem_t ping, pong;
static _Thread_local double per_thread = 0.5;

/* Waits at the bottom of a recursion, and leaves it with a jump. */
static long descend(int depth, jmp_buf top) {
    if (depth == 0) {
        sem_wait(&ping), sem_post(&pong);
        if (top != NULL) longjmp(top, 1);
        return 0;
    }
    long (*volatile next)(int, jmp_buf) = descend;
    return next(depth - 1, top) * 3 % 1009 + depth;
}

static void *answer(void *unused) {
    errno = EDOM, per_thread = 2;
    jmp_buf top;
    if (setjmp(top) == 0) descend(10, top);
    long sum = descend(20000, NULL);
    printf("answer %ld %d %g\n", sum, errno == EDOM, per_thread);
    return unused;
}

enum { WORKERS = 40, ROUNDS = 50 };
static pthread_barrier_t barrier;
static unsigned cells[2][WORKERS];

static void *relax(void *argument) {
    intptr_t self = (intptr_t)argument;
    for (int round = 0; round < ROUNDS; round++) {
        unsigned *from = cells[round % 2];
        cells[1 - round % 2][self] = from[self] * 31 + from[(self + 1) % WORKERS] + self;
        pthread_barrier_wait(&barrier);
    }
    return NULL;
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int is_stopped;

static int stopped(void) {
    pthread_mutex_lock(&lock);
    int value = is_stopped;
    pthread_mutex_unlock(&lock);
    return value;
}

/* Never waits, and still lets the main thread's sleep end. */
static void *poll_under_lock(void *unused) {
    long rounds = 0;
    while (!stopped()) rounds++;
#ifdef __wasm__
    /* The main thread sleeps for 5 ms, which is about 5,000 locks. */
    if (rounds > 20000) puts("the sleep took too long");
#endif
    return unused;
}

static void say(void *text) { puts(text); }

static void *wait_forever(void *unused) {
    pthread_cleanup_push(say, "cancelled");
    sem_post(&pong), sem_wait(&ping);
    pthread_cleanup_pop(0);
    return unused;
}

int main(void) {
    pthread_t threads[WORKERS];
    sem_init(&ping, 0, 0), sem_init(&pong, 0, 0);
    pthread_create(threads, NULL, answer, NULL);
    for (int i = 0; i < 2; i++) usleep(1000), errno = 0, sem_post(&ping), sem_wait(&pong);
    pthread_join(threads[0], NULL);
    printf("main %g\n", per_thread);

    pthread_barrier_init(&barrier, NULL, WORKERS);
    for (intptr_t i = 0; i < WORKERS; i++) pthread_create(&threads[i], NULL, relax, (void *)i);
    for (int i = 0; i < WORKERS; i++) pthread_join(threads[i], NULL);
    printf("cells %u %u\n", cells[0][0], cells[0][WORKERS - 1]);

    pthread_create(threads, NULL, poll_under_lock, NULL);
    usleep(5000);
    pthread_mutex_lock(&lock), is_stopped = 1, pthread_mutex_unlock(&lock);
    pthread_join(threads[0], NULL);

    void *result;
    pthread_create(threads, NULL, wait_forever, NULL);
    sem_wait(&pong), pthread_cancel(threads[0]), pthread_join(threads[0], &result);
    printf("%d\n", result == PTHREAD_CANCELED);
}

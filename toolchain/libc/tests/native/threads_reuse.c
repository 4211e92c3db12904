// flags: -pthread
/* A barrier that is reinitialised before its waiters have left, and a join of the main thread. */
#include <pthread.h>
#include <stdio.h>

static pthread_barrier_t barriers[2];
static pthread_t first;

static void *meet(void *unused) {
    for (int round = 0; round < 6; round++) {
        pthread_barrier_t *barrier = &barriers[round % 2];
        if (pthread_barrier_wait(barrier) == PTHREAD_BARRIER_SERIAL_THREAD) {
            pthread_barrier_destroy(barrier), pthread_barrier_init(barrier, NULL, 3);
        }
    }
    return NULL;
}

static void *join_first(void *unused) {
    void *result;
    int error = pthread_join(first, &result);
    printf("%d %s\n", error, (char *)result);
    return NULL;
}

int main(void) {
    pthread_t threads[3];
    for (int i = 0; i < 2; i++) pthread_barrier_init(&barriers[i], NULL, 3);
    for (int i = 0; i < 3; i++) pthread_create(&threads[i], NULL, meet, NULL);
    for (int i = 0; i < 3; i++) pthread_join(threads[i], NULL);
    first = pthread_self();
    pthread_create(&threads[0], NULL, join_first, NULL);
    pthread_exit("main has ended");
}

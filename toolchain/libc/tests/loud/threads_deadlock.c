// Two threads take two locks in opposite orders.
// log: deadlock: all threads wait for each other; the main thread is in pthread_join
// log: a thread waits in: pthread_mutex_lock
// fails
#include <pthread.h>
#include <stdint.h>

static pthread_mutex_t locks[2] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
static pthread_barrier_t both;

static void *take(void *first) {
    pthread_mutex_lock(&locks[(intptr_t)first]);
    pthread_barrier_wait(&both);
    pthread_mutex_lock(&locks[1 - (intptr_t)first]);
    return NULL;
}

int main(void) {
    pthread_t threads[2];
    pthread_barrier_init(&both, NULL, 2);
    for (intptr_t i = 0; i < 2; i++) pthread_create(&threads[i], NULL, take, (void *)i);
    return pthread_join(threads[0], NULL);
}

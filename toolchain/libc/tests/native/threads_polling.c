// flags: -pthread
/* Threads that poll a flag under a lock must let the others run, and `trylock` must not block. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_rwlock_t shared = PTHREAD_RWLOCK_INITIALIZER;
static pthread_spinlock_t spin;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile int stage;

static void *poll_flag(void *unused) {
    while (stage < 1) pthread_rwlock_rdlock(&shared), pthread_rwlock_unlock(&shared);
    while (stage < 2) pthread_spin_lock(&spin), pthread_spin_unlock(&spin);
    while (pthread_mutex_trylock(&mutex) == 0) pthread_mutex_unlock(&mutex);
    return "the mutex is busy";
}

int main(void) {
    pthread_t thread;
    void *result;
    pthread_spin_init(&spin, PTHREAD_PROCESS_PRIVATE);
    pthread_create(&thread, NULL, poll_flag, NULL);
    for (; stage < 2; stage++) usleep(2000);
    usleep(2000);
    pthread_mutex_lock(&mutex);
    pthread_join(thread, &result);
    puts(result);
}

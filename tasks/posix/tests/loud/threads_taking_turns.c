// log: threads that wait for each other are not supported
// log: sem_wait
// fails
#include <pthread.h>
#include <semaphore.h>

static sem_t ping, pong;

static void *answer(void *unused) {
    for (int i = 0; i < 2; i++) sem_wait(&ping), sem_post(&pong);
    return unused;
}

int main(void) {
    pthread_t thread;
    sem_init(&ping, 0, 0), sem_init(&pong, 0, 0);
    pthread_create(&thread, NULL, answer, NULL);
    for (int i = 0; i < 2; i++) sem_post(&ping), sem_wait(&pong);
}

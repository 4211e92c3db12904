// log: is waiting for another thread
// fails
#include <semaphore.h>

int main(void) {
    sem_t never;
    sem_init(&never, 0, 0);
    return sem_wait(&never);
}

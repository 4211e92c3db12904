// flags: -fopenmp
// log: OpenMP threads that wait for each other are not supported
// log: The wait is in sem_wait
// fails
#include <omp.h>
#include <semaphore.h>

int main(void) {
    sem_t ready;
    sem_init(&ready, 0, 0);
#pragma omp parallel num_threads(2)
    omp_get_thread_num() == 0 ? sem_wait(&ready) : sem_post(&ready);
}

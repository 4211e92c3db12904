// flags: -fopenmp
// log: OMP_THREAD_LIMIT=1
// fails
#include <omp.h>
#include <stdio.h>

int main(void) {
#pragma omp parallel num_threads(2)
    for (int phase = 0; phase < 2; phase++) {
        printf("%d\n", omp_get_thread_num());
#pragma omp barrier
    }
}

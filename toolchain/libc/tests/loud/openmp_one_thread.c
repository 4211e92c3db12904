// A region with several barriers runs if the size of its team cannot matter.
// flags: -fopenmp
// log: manyhands: stub: OpenMP: a parallel region with several barriers runs with only one thread
// log: sum 450
#include <stdio.h>

int main(void) {
    int sum = 0;
#pragma omp parallel num_threads(4)
    for (int sweep = 0; sweep < 10; sweep++) {
#pragma omp for reduction(+ : sum)
        for (int i = 0; i < 10; i++) sum += i;
    }
    fprintf(stderr, "sum %d\n", sum);
}

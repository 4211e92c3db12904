// A program that never sleeps may poll for a thread. Atomics of each width keep their meaning.
// flags: -pthread
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>

#define EXERCISE(type)                                                                             \
    do {                                                                                           \
        static volatile _Atomic type cells[3];                                                     \
        volatile _Atomic type *cell = &cells[1];                                                   \
        atomic_store(cell, (type)0x8182838485868788);                                              \
        type old[8], wrong = 1, right = (type)-3;                                                  \
        old[0] = atomic_fetch_add(cell, 0x7f);                                                     \
        old[1] = atomic_fetch_sub(cell, 9);                                                        \
        old[2] = atomic_fetch_and(cell, (type)~0x22);                                              \
        old[3] = atomic_fetch_or(cell, 0x41);                                                      \
        old[4] = atomic_fetch_xor(cell, 0x0f);                                                     \
        old[5] = atomic_exchange(cell, (type)-3);                                                  \
        old[6] = atomic_compare_exchange_strong(cell, &wrong, 5);                                  \
        old[7] = atomic_compare_exchange_strong(cell, &right, 6);                                  \
        atomic_thread_fence(memory_order_seq_cst);                                                 \
        for (int i = 0; i < 8; i++) printf("%llx ", (long long)old[i]);                            \
        printf("%llx %d %d %d\n", (long long)wrong, (int)cells[0], (int)*cell, (int)cells[2]);     \
    } while (0)

static atomic_int result;
static void *compute(void *unused) { return result = 42, NULL; }

int main(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, compute, NULL);
    while (result == 0) continue;
    printf("%d\n", result);
    EXERCISE(int8_t);
    EXERCISE(uint8_t);
    EXERCISE(int16_t);
    EXERCISE(uint32_t);
    EXERCISE(int64_t);
}

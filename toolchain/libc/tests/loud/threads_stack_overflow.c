// A thread's stack lies in the heap, which an overflow must not overwrite.
// log: a thread's stack is full
// fails
#include <pthread.h>

static void *descend(void *above) {
    volatile char block[1000] = {above != NULL};
    descend((void *)block);
    return (void *)(long)block[0];
}

int main(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, descend, NULL);
    return pthread_join(thread, NULL);
}

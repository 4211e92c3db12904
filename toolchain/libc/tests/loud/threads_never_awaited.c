// log: manyhands: stub: pthread_create: a thread never ran
#include <pthread.h>
#include <unistd.h>

static void *work(void *unused) { return sleep(1), unused; }

int main(void) {
    pthread_t thread;
    return pthread_create(&thread, NULL, work, NULL);
}

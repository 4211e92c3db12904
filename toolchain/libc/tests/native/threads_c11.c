// only: -m64
/* C11's <threads.h>. */
#include <threads.h>

#include "../show.h"

static mtx_t mutex;
static cnd_t changed;
static tss_t key;
static once_flag flag = ONCE_FLAG_INIT;
static int turn, initialised, destroyed;

static void initialise(void) { initialised++; }
static void destroy(void *value) { destroyed += (long)value; }

static int take_turn(void *argument) {
    long number = (long)argument;
    call_once(&flag, initialise);
    tss_set(key, (void *)(number + 1));
    mtx_lock(&mutex);
    while (turn != number) cnd_wait(&changed, &mutex);
    turn++;
    cnd_broadcast(&changed);
    mtx_unlock(&mutex);
    if (number == 1) thrd_exit(-7);
    return (long)tss_get(key);
}

int main(void) {
    SHOW(mtx_init(&mutex, mtx_timed) == thrd_success && cnd_init(&changed) == thrd_success);
    tss_create(&key, destroy);
    thrd_t threads[3];
    for (long i = 2; i >= 0; i--) thrd_create(&threads[i], take_turn, (void *)i);
    for (int i = 0, result; i < 3; i++) SHOW((thrd_join(threads[i], &result), result));
    SHOW(initialised), SHOW(destroyed), SHOW(thrd_equal(thrd_current(), thrd_current()) != 0);
    mtx_lock(&mutex);
    SHOW(mtx_trylock(&mutex) == thrd_busy);
    SHOW(cnd_timedwait(&changed, &mutex, &(struct timespec){0}) == thrd_timedout);
    SHOW(thrd_sleep(&(struct timespec){.tv_nsec = 1000}, NULL));
}

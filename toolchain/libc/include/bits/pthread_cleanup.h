/* The cleanup handlers of <pthread.h>. */
#ifndef MANYHANDS_PTHREAD_CLEANUP_H
#define MANYHANDS_PTHREAD_CLEANUP_H
#ifdef __cplusplus
extern "C" {
#endif

struct manyhands_cleanup {
    void (*handler)(void *);
    void *argument;
    struct manyhands_cleanup *outer;
};
void manyhands_push_cleanup(struct manyhands_cleanup *);
void manyhands_pop_cleanup(int);

#define pthread_cleanup_push(handler, argument)                                                    \
    do {                                                                                           \
        struct manyhands_cleanup manyhands_handler = {(handler), (argument), 0};                   \
        manyhands_push_cleanup(&manyhands_handler);
#define pthread_cleanup_pop(is_run)                                                                \
        manyhands_pop_cleanup(is_run);                                                             \
    } while (0)

#ifdef __cplusplus
}
#endif
#endif

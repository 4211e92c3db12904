/* <semaphore.h> with glibc's extensions. */
#include_next <semaphore.h>
#if !defined(MANYHANDS_SEMAPHORE_H) && defined(_GNU_SOURCE)
#define MANYHANDS_SEMAPHORE_H
#include <time.h>
#ifdef __cplusplus
extern "C"
#endif
int sem_clockwait(sem_t *__restrict, clockid_t, const struct timespec *__restrict);
#endif

/* <time.h> with glibc's extensions. */
#include_next <time.h>
#if !defined(MANYHANDS_TIME_H) && (defined(_GNU_SOURCE) || defined(_BSD_SOURCE))
#define MANYHANDS_TIME_H
#ifdef __cplusplus
extern "C"
#endif
time_t timelocal(struct tm *);
#endif

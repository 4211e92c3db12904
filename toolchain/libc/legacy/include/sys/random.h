/* <sys/random.h> with `getrandom`, whose bytes are the same for all replicas of a unit. */
#include_next <sys/random.h>
#ifndef GRND_NONBLOCK
#include <sys/types.h>
#define GRND_NONBLOCK 1
#define GRND_RANDOM 2
#ifdef __cplusplus
extern "C"
#endif
ssize_t getrandom(void *, size_t, unsigned);
#endif

/* <unistd.h> with glibc's extensions. */
#include_next <unistd.h>
#ifndef MANYHANDS_UNISTD_H
#define MANYHANDS_UNISTD_H
#ifdef __cplusplus
extern "C" {
#endif

#if defined(_GNU_SOURCE) || defined(_BSD_SOURCE)
void closefrom(int);
char *getwd(char *);
#endif

#define _SC_LEVEL1_DCACHE_SIZE 188
#define _SC_LEVEL1_DCACHE_LINESIZE 190
#define _SC_LEVEL2_CACHE_SIZE 191
#define _SC_LEVEL3_CACHE_SIZE 194

#ifdef _GNU_SOURCE
#define TEMP_FAILURE_RETRY(call)                                                                   \
    (__extension__({                                                                               \
        long __returned;                                                                           \
        while ((__returned = (long)(call)) == -1 && errno == EINTR) {}                             \
        __returned;                                                                                \
    }))
#endif

#ifdef __cplusplus
}
#endif
#endif

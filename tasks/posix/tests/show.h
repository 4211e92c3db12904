/* Prints expressions with their values, for comparison between two builds. */
#include <errno.h>
#include <stdio.h>

#define SHOW(value) printf("%s = %lld\n", #value, (long long)(value))

/* The numbers of errors differ between C libraries, so only a match is printed. */
#define FAILS(call, error)                                                                         \
    printf("%s fails with %s: %d\n", #call, #error,                                                \
           (errno = 0, (long)(call)) == -1 && errno == (error))

/* Prints expressions with their values, for comparison between two builds. */
#include <errno.h>
#include <stdio.h>

#define SHOW(value) printf("%s = %lld\n", #value, (long long)(value))

/* Error numbers differ between C libraries, so this prints only whether the error matches. */
#define FAILS(call, error)                                                                         \
    printf("%s fails with %s: %d\n", #call, #error,                                                \
           (errno = 0, (long)(call)) == -1 && errno == (error))

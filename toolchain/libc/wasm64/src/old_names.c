/* Old and GNU functions that glibc has, and that are thin variants of standard ones. */
#include <limits.h>
#include <locale.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "ours.h"

OURS void *reallocarray(void *old, size_t count, size_t size) {
    size_t bytes;
    return __builtin_mul_overflow(count, size, &bytes) ? refuse_pointer(ENOMEM)
                                                       : realloc(old, bytes);
}

OURS long long strtoq(const char *text, char **end, int base) { return strtoll(text, end, base); }
OURS unsigned long long strtouq(const char *text, char **end, int base) {
    return strtoull(text, end, base);
}

/* Every locale reads numbers as the C locale does. */
#define WITH_LOCALE(name)                                                                          \
    OURS __typeof__(name("", NULL, 0)) name##_l(const char *text, char **end, int base,            \
                                                locale_t locale) {                                 \
        return name(text, end, base);                                                              \
    }
WITH_LOCALE(strtol)
WITH_LOCALE(strtoll)
WITH_LOCALE(strtoul)
WITH_LOCALE(strtoull)

/* For `configure`, and for callers without <math.h>. */
OURS int (isnan)(double x) { return __builtin_isnan(x); }
OURS int (isinf)(double x) { return __builtin_isinf_sign(x); }

OURS char *getwd(char *into) { return getcwd(into, PATH_MAX); }
OURS char *tmpnam_r(char *into) { return into != NULL ? tmpnam(into) : NULL; }
OURS time_t timelocal(struct tm *time) { return mktime(time); }

/* Like glibc's, it only flushes the streams. */
OURS int fcloseall(void) { return fflush(NULL); }

/* BSD's masks are the bits of the first 32 signals. */
static int change_mask(int how, int bits) {
    sigset_t previous;
    sigprocmask(how, &(sigset_t){(unsigned)bits}, &previous);
    return (int)previous.__bits[0];
}
OURS int sigblock(int bits) { return change_mask(SIG_BLOCK, bits); }
OURS int sigsetmask(int bits) { return change_mask(SIG_SETMASK, bits); }

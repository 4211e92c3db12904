/* Converts text to floating-point numbers. musl sets EINVAL if there is no number, where glibc
 * leaves errno alone. */
#include "../ours.h"

float __real_strtof(const char *, char **);
double __real_strtod(const char *, char **);
long double __real_strtold(const char *, char **);

#define WITHOUT_EINVAL(call)                                                                       \
    ({                                                                                             \
        int before = errno;                                                                        \
        __typeof__(call) result = call;                                                            \
        if (errno == EINVAL) errno = before;                                                       \
        result;                                                                                    \
    })

OURS float __wrap_strtof(const char *text, char **end) {
    return WITHOUT_EINVAL(__real_strtof(text, end));
}
OURS double __wrap_strtod(const char *text, char **end) {
    return WITHOUT_EINVAL(__real_strtod(text, end));
}
OURS long double __wrap_strtold(const char *text, char **end) {
    return WITHOUT_EINVAL(__real_strtold(text, end));
}

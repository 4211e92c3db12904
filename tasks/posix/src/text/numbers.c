/* Conversions of text to numbers. musl sets EINVAL if there is no number, where glibc leaves errno
 * alone. A value that would fit Linux's 64-bit long, but does not fit ours, is reported. */
#include <limits.h>
#include <stdlib.h>

#include "../ours.h"

long __real_strtol(const char *, char **, int);
unsigned long __real_strtoul(const char *, char **, int);
long long __real_strtoll(const char *, char **, int);
unsigned long long __real_strtoull(const char *, char **, int);
float __real_strtof(const char *, char **);
double __real_strtod(const char *, char **);
long double __real_strtold(const char *, char **);
LOADS_REAL(strtoll);

static int is_valid(int base) { return base == 0 || (base >= 2 && base <= 36); }

/* The value of `call`, which may set EINVAL only for an invalid base. */
#define WITHOUT_EINVAL(call, base)                                                                 \
    ({                                                                                             \
        int before = errno;                                                                        \
        __typeof__(call) result = call;                                                            \
        if (errno == EINVAL && is_valid(base)) errno = before;                                     \
        result;                                                                                    \
    })

long long __wrap_strtoll(const char *text, char **end, int base) {
    return WITHOUT_EINVAL(__real_strtoll(text, end, base), base);
}
unsigned long long __wrap_strtoull(const char *text, char **end, int base) {
    return WITHOUT_EINVAL(__real_strtoull(text, end, base), base);
}
float __wrap_strtof(const char *text, char **end) {
    return WITHOUT_EINVAL(__real_strtof(text, end), 0);
}
double __wrap_strtod(const char *text, char **end) {
    return WITHOUT_EINVAL(__real_strtod(text, end), 0);
}
long double __wrap_strtold(const char *text, char **end) {
    return WITHOUT_EINVAL(__real_strtold(text, end), 0);
}

long __wrap_strtol(const char *text, char **end, int base) {
    long value = WITHOUT_EINVAL(__real_strtol(text, end, base), base);
    if ((value == LONG_MAX || value == LONG_MIN) && __real_strtoll(text, NULL, base) != value) {
        STUB("strtol: a number does not fit into a long, which has 32 bits here");
    }
    return value;
}

unsigned long __wrap_strtoul(const char *text, char **end, int base) {
    unsigned long value = WITHOUT_EINVAL(__real_strtoul(text, end, base), base);
    if (value == ULONG_MAX && llabs(__real_strtoll(text, NULL, base) / 2) > LONG_MAX) {
        STUB("strtoul: a number does not fit into an unsigned long, which has 32 bits here");
    }
    return value;
}

/* Keeps the low bits, which are right if the program only wants an unsigned seed. */
OURS long atol(const char *text) {
    long long value = __wrap_strtoll(text, NULL, 10);
    if (value != (long)value) {
        STUB("atol: a number does not fit into a long, which has 32 bits here");
    }
    return (long)value;
}

/* <string.h> with GNU extensions. */
#include_next <string.h>
#if defined(_GNU_SOURCE) && !defined(MANYHANDS_STRING_H)
#define MANYHANDS_STRING_H
#ifdef __cplusplus
extern "C" {
#endif

void *rawmemchr(const void *, int);
/* <libgen.h> replaces this by the POSIX function, which removes trailing slashes. */
#ifndef basename
char *basename(const char *);
#endif

#undef strdupa
#define strdupa(text) strndupa(text, (size_t)-1)
#define strndupa(text, limit)                                                                      \
    (__extension__({                                                                               \
        const char *__text = (text);                                                               \
        size_t __size = strnlen(__text, limit);                                                    \
        char *__copy = (char *)__builtin_alloca(__size + 1);                                       \
        __copy[__size] = '\0';                                                                     \
        (char *)memcpy(__copy, __text, __size);                                                    \
    }))

#ifdef __cplusplus
}
#endif
#endif

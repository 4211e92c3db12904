/* The parts that conversion specifications of printf and scanf have in common. */
#ifndef DIRECTIVE_H
#define DIRECTIVE_H
#include <limits.h>

/* The length modifier. As in glibc, `L`, `ll` and `q` are synonyms, and so are `z` and `Z`. */
enum length { CHAR, SHORT, PLAIN, LONG, LONG_LONG };

static inline int is_digit(int c) { return c >= '0' && c <= '9'; }

/* Parses a width or precision, saturating at INT_MAX. */
static inline int parse_count(const char **format) {
    int count = 0;
    for (; is_digit(**format); ++*format) {
        count = count >= INT_MAX / 10 ? INT_MAX : count * 10 + (**format - '0');
    }
    return count;
}

static inline enum length parse_length(const char **format) {
    switch (*(*format)++) {
    case 'h': return **format == 'h' ? (++*format, CHAR) : SHORT;
    case 'l': return **format == 'l' ? (++*format, LONG_LONG) : LONG;
    case 'z': case 'Z': case 't': return LONG;
#ifdef __wasm64__
    case 'Q': /* For <quadmath.h>. */
#endif
    case 'L': case 'q': case 'j': return LONG_LONG;
    default: return --*format, PLAIN;
    }
}

static inline void store_integer(void *target, enum length length, unsigned long long value) {
    switch (length) {
    case CHAR: *(char *)target = (char)value; break;
    case SHORT: *(short *)target = (short)value; break;
    case PLAIN: *(int *)target = (int)value; break;
    case LONG: *(long *)target = (long)value; break;
    case LONG_LONG: *(long long *)target = (long long)value; break;
    }
}
#endif

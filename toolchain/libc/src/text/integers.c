/* Converts text to integers. Unlike musl, glibc leaves errno alone if there is no number. With
 * -m32, a value that does not fit into a long is reported. */
#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

#include "../ours.h"

struct integer {
    unsigned long long magnitude;
    _Bool is_negative, has_overflowed;
};

/* The value of a digit. Other characters give a value that is invalid in every base. */
static unsigned digit(unsigned char character) {
    if (isdigit(character)) return character - '0';
    return isalpha(character) ? (character | 0x20) - 'a' + 10 : UINT_MAX;
}

static struct integer parse(const char *text, char **end, int base) {
    struct integer number = {0};
    if (end != NULL) *end = (char *)text;
    if (base < 0 || base == 1 || base > 36) return errno = EINVAL, number;
    while (isspace((unsigned char)*text)) text++;
    if (*text == '+' || *text == '-') number.is_negative = *text++ == '-';
    _Bool has_prefix = text[0] == '0' && (text[1] | 0x20) == 'x' && digit(text[2]) < 16;
    if (base == 0) base = has_prefix ? 16 : text[0] == '0' ? 8 : 10;
    if (base == 16 && has_prefix) text += 2;
    const char *first = text;
    for (unsigned value; (value = digit(*text)) < (unsigned)base; text++) {
        /* Most numbers are too short to need the division. */
        if (number.magnitude >> 58 != 0 && number.magnitude > (ULLONG_MAX - value) / base) {
            number.has_overflowed = 1;
        }
        number.magnitude = number.magnitude * base + value;
    }
    if (end != NULL && text != first) *end = (char *)text;
    return number;
}

static _Bool fits_signed(struct integer number, unsigned long long max) {
    return !number.has_overflowed && number.magnitude <= max + number.is_negative;
}

static long long to_signed(struct integer number, long long max) {
    if (!fits_signed(number, max)) return errno = ERANGE, number.is_negative ? -max - 1 : max;
    return number.is_negative ? -number.magnitude : number.magnitude;
}

static unsigned long long to_unsigned(struct integer number, unsigned long long max) {
    if (number.has_overflowed || number.magnitude > max) return errno = ERANGE, max;
    return number.is_negative ? -number.magnitude : number.magnitude;
}

OURS long long strtoll(const char *text, char **end, int base) {
    return to_signed(parse(text, end, base), LLONG_MAX);
}
OURS intmax_t strtoimax(const char *text, char **end, int base) {
    return to_signed(parse(text, end, base), INTMAX_MAX);
}
OURS unsigned long long strtoull(const char *text, char **end, int base) {
    return to_unsigned(parse(text, end, base), ULLONG_MAX);
}
OURS uintmax_t strtoumax(const char *text, char **end, int base) {
    return to_unsigned(parse(text, end, base), UINTMAX_MAX);
}

OURS long strtol(const char *text, char **end, int base) {
    struct integer number = parse(text, end, base);
    if (sizeof(long) == 4 && !fits_signed(number, LONG_MAX)) {
        STUB("strtol: a number does not fit into a long, which has 32 bits here");
    }
    return to_signed(number, LONG_MAX);
}

OURS unsigned long strtoul(const char *text, char **end, int base) {
    struct integer number = parse(text, end, base);
    if (sizeof(long) == 4 && (number.has_overflowed || number.magnitude > ULONG_MAX)) {
        STUB("strtoul: a number does not fit into an unsigned long, which has 32 bits here");
    }
    return to_unsigned(number, ULONG_MAX);
}

/* Keeps the low bits, which are right if the program only wants an unsigned seed. */
OURS long atol(const char *text) {
    long long value = to_signed(parse(text, NULL, 10), LLONG_MAX);
    if (value != (long)value) {
        STUB("atol: a number does not fit into a long, which has 32 bits here");
    }
    return (long)value;
}

/* Converts text to floating-point numbers: usual ones as `decimal.h` says, and others with musl. */
#include <ctype.h>
#include <float.h>
#include <math.h>
#include <stdbool.h>
#include <string.h>

#include "../ours.h"
#include "decimal.h"
#include "directive.h"

float __real_strtof(const char *, char **);
double __real_strtod(const char *, char **);
long double __real_strtold(const char *, char **);

/* The product of these. The mantissa has over 60 bits, of which the last is set if any were
 * dropped, so converting it rounds correctly. The factor is a signed power of two. */
struct product {
    int64_t mantissa;
    double factor;
};

/* `digits * 10^power`. */
static struct product to_binary(uint64_t digits, int power) {
    if (digits == 0) return (struct product){0, 1};
    int shift = __builtin_clzll(digits), exponent = power - shift;
    uint64_t five = power_of_five(power < 0 ? -power : power);
    uint128_t value = digits << shift;
    if (power < 0) {
        uint128_t quotient = (value << 64) / five;
        value = quotient | (quotient * five != value << 64);
        exponent -= 64;
    } else {
        value *= five;
    }
    int dropped = 64 - __builtin_clzll((uint64_t)(value >> 64) | 1) + 1;
    int64_t mantissa = (int64_t)(value >> dropped) | (value << (128 - dropped) != 0);
    return (struct product){mantissa, scalbn(1, exponent + dropped)};
}

/* The same for a power up to twice as large, in two steps. Returns false if the first step's error
 * may affect the rounding. The ties of a float or a double are multiples of TIE_SPACING. */
static bool to_binary_in_steps(uint64_t digits, int power, struct product *result) {
    enum { TIE_SPACING = 256, ERROR_MAX = 4 };
    int first = power < 0 ? -POWER_MAX : POWER_MAX;
    struct product part = to_binary(digits, first);
    *result = to_binary(part.mantissa, power - first);
    result->factor *= part.factor;
    return ((uint64_t)result->mantissa + ERROR_MAX) % TIE_SPACING > 2 * ERROR_MAX;
}

/* Parses the exponent, if there is one. */
static int parse_exponent(const char **text) {
    if (**text != 'e' && **text != 'E') return 0;
    char sign = (*text)[1];
    const char *digits = *text + 1 + (sign == '+' || sign == '-');
    if (!is_digit(*digits)) return 0;
    *text = digits;
    return sign == '-' ? -parse_count(text) : parse_count(text);
}

/* Returns false unless `text` starts with a usual decimal number. */
static bool parse_decimal(const char *text, char **end, struct product *result) {
    while (isspace((unsigned char)*text)) text++;
    bool is_negative = *text == '-', has_point = false, has_digit = false;
    text += is_negative || *text == '+';
    uint64_t digits = 0;
    int power = 0;
    for (int count = 0; is_digit(*text) || (*text == '.' && !has_point); text++) {
        if (*text == '.') {
            has_point = true;
            continue;
        }
        count += count > 0 || *text != '0';
        power -= has_point;
        if (count > DIGITS_MAX || power < -POWER_MAX) return false;
        digits = digits * 10 + (*text - '0'), has_digit = true;
    }
    if (!has_digit || *text == 'x' || *text == 'X') return false;
    int exponent = parse_exponent(&text);
    if (exponent < -2 * POWER_MAX - power || exponent > 2 * POWER_MAX - power) return false;
    power += exponent;
    if (-POWER_MAX <= power && power <= POWER_MAX) {
        *result = to_binary(digits, power);
    } else if (!to_binary_in_steps(digits, power, result)) {
        return false;
    }
    if (is_negative) result->factor = -result->factor;
    if (end != NULL) *end = (char *)text;
    return true;
}

/* Calls musl, which sets EINVAL if there is no number, and drops the sign of a NaN. */
#define WITH_MUSL(function, text, end)                                                             \
    ({                                                                                             \
        int before = errno;                                                                        \
        __auto_type value = function(text, end);                                                   \
        if (errno == EINVAL) errno = before;                                                       \
        isnan(value) && *strpbrk(text, "-nN") == '-' ? -NAN : value;                               \
    })

/* The same, but like glibc, sets ERANGE if the number is below `normal_min` and was rounded. */
#define WITH_UNDERFLOW(function, text, end, normal_min)                                            \
    ({                                                                                             \
        __auto_type rounded = WITH_MUSL(function, text, end);                                      \
        if (rounded != 0 && fabs(rounded) <= normal_min) {                                         \
            long double exact = __real_strtold(text, NULL);                                        \
            __typeof__(rounded) doubled = 2 * exact;                                               \
            if (exact != rounded && fabs(doubled) < 2 * normal_min) errno = ERANGE;                \
        }                                                                                          \
        rounded;                                                                                   \
    })

OURS float __wrap_strtof(const char *text, char **end) {
    struct product number;
    bool is_usual = parse_decimal(text, end, &number);
    /* A subnormal result would be rounded twice. */
    if (!is_usual || (number.mantissa != 0 && fabs(number.mantissa * number.factor) <= FLT_MIN)) {
        return WITH_UNDERFLOW(__real_strtof, text, end, FLT_MIN);
    }
    float result = (float)((float)number.mantissa * number.factor);
    if (isinf(result)) errno = ERANGE;
    return result;
}

OURS double __wrap_strtod(const char *text, char **end) {
    struct product number;
    if (parse_decimal(text, end, &number)) return (double)number.mantissa * number.factor;
    return WITH_UNDERFLOW(__real_strtod, text, end, DBL_MIN);
}

OURS long double __wrap_strtold(const char *text, char **end) {
    return WITH_MUSL(__real_strtold, text, end);
}

/* Integer conversions: the value, the end and errno, for each text in each base. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const char *const TEXTS[] = {
    "", " ", "-", "+x", "0", "-0", "007", "089", "0x", "0xg", "-0X1fZ", "\t\n +12 3", "- 1", "zZ@",
    "1\xe9", "[`{", "2147483648", "9223372036854775807", "9223372036854775808",
    "-9223372036854775808", "-9223372036854775809", "18446744073709551615",
    "18446744073709551616", "-18446744073709551615", "-18446744073709551616",
    "0xffffffffffffffff", "0x10000000000000000", "3w5e11264sgsf", "3w5e11264sgsg",
    "184467440737095516160000000000000000000000000000000000000000000000000000000000000000x",
};
static const char *const SHORT_TEXTS[] = {"", "x", "-12", "0x7fffffff", "-2147483648", "017"};
static const int BASES[] = {0, 2, 8, 10, 16, 36, 1, 37, -1};

#define COUNT(array) (sizeof array / sizeof *array)
#define SHOW(function, type, text, base)                                                           \
    do {                                                                                           \
        char *end = (char *)text;                                                                  \
        errno = EDOM;                                                                              \
        long long value = (type)function(text, &end, base);                                        \
        const char *error = errno == ERANGE ? "range" : errno == EINVAL ? "invalid" : "";          \
        printf(" %lld,%d,%s%s", value, (int)(end - text), error, errno == EDOM ? "kept" : "");     \
    } while (0)

int main(void) {
    for (size_t base = 0; base < COUNT(BASES); base++) {
        for (size_t text = 0; text < COUNT(TEXTS); text++) {
            SHOW(strtoll, long long, TEXTS[text], BASES[base]);
            SHOW(strtoull, long long, TEXTS[text], BASES[base]);
            SHOW(strtoimax, long long, TEXTS[text], BASES[base]);
            SHOW(strtoumax, long long, TEXTS[text], BASES[base]);
            puts("");
        }
    }
    for (size_t text = 0; text < COUNT(SHORT_TEXTS); text++) {
        SHOW(strtol, long, SHORT_TEXTS[text], 0);
        SHOW(strtoul, unsigned, SHORT_TEXTS[text], 0);
        printf(" %ld\n", atol(SHORT_TEXTS[text]));
    }
}

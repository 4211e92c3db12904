// flags: -w -D_GNU_SOURCE
/* The scanf and strto* families on complete, incomplete and invalid numbers. */
#include <errno.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

static const char *const inputs[] = {
    "",     " ",     "12",    " -7,8", "+",     "- 1",   "1e",     "100ergs", "1e+x",  "1.5e-3 2",
    ".",    ".5.5",  "-.e1",  "0x",    "0xg",   "0x1Fp", "0x.8p1", "0x.",     "089",   "nan(1)",
    "nab",  "inf",   "-INFINITY", "infinx", "1e999", "1e-999", "1D5", "%5",   "(nil)", "a-c]^ d",
    "3000000000", "99999999999999999999", "-99999999999999999999", "0.1234567890123456789012345"};
static const char *const formats[] = {
    "%d",   "%i",  "%u",  "%x",     "%o",    "%2d",     "%1i",   "%2x",   "%hhd",  "%hu",
    "%lld", "%Ld", "%qu", "%'d",    "%f",    "%lf",     "%3lf",  "%2lg",  "%*d%d", "%*f %c",
    "%s",   "%3s", "%c",  "%3c",    " %c",   "%[0-9.]", "%[^,]", "%[]a-c-]", "%2[^ ]", "%%%d",
    "1%d",  "%d ", "%n",  "%*d,%d", "%*s%n", "%y",      "%1$d",  "%*d %%"};

static void scan_both_ways(const char *input, const char *format) {
    unsigned long long target[2][6] = {0};
    int result = sscanf(input, format, target[0]);
    printf("'%s' '%s': %d %llx %llx", input, format, result, target[0][0], target[0][1]);
    if (*input != '\0') {
        FILE *stream = fmemopen((void *)input, strlen(input), "r");
        result = fscanf(stream, format, target[1]);
        printf(" %d %d", result, memcmp(target[0], target[1], sizeof target[0]));
        printf(" %d", feof(stream) != 0);
        printf(" %d", getc(stream));
        fclose(stream);
    }
    putchar('\n');
}

static void convert(const char *input) {
    char *end;
    errno = 0;
    double real = strtod(input, &end);
    printf("'%s': %.17g %td %d", input, real, end - input, errno != 0);
    errno = 0;
    long long integer = strtoll(input, &end, 0);
    printf(" %lld %td %d\n", integer, end - input, errno != 0);
}

int main(void) {
    for (size_t i = 0; i < COUNT(inputs); i++) {
        for (size_t f = 0; f < COUNT(formats); f++) scan_both_ways(inputs[i], formats[f]);
        convert(inputs[i]);
    }
    char *word, *rest;
    long number;
    size_t size;
    int count = sscanf("gene -2147483648 4294967295 a b", "%ms %ld %zu %m[^\n]", &word, &number,
                       &size, &rest);
    printf("%d %s %ld %zu %s\n", count, word, number, size, rest);
    errno = 0;
    number = strtol("x", NULL, 10) + strtol("2147483647", NULL, 10);
    printf("%ld %d %u %ld\n", number, errno, (unsigned)strtoul("-1", NULL, 10), atol(" -12x"));

    wchar_t wide[8], one;
    setlocale(LC_ALL, "C.UTF-8");
    count = sscanf("äöü é", "%2ls%lc", wide, &one);
    printf("%d %ls %lc\n", count, wide, one);
    return 0;
}

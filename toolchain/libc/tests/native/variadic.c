// only: -m64
// flags: -w
/* Each variadic argument has 8 bytes, so mixing up `int` and `long` does not shift the others. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void message(const char *format, ...) {
    va_list values;
    va_start(values, format);
    vprintf(format, values);
    va_end(values);
}

static long sum(int count, ...) {
    va_list values;
    va_start(values, count);
    long total = 0;
    while (count-- > 0) total = 10 * total + va_arg(values, int);
    va_end(values);
    return total;
}

/* Callers often end such a list with a plain 0. */
static int count_texts(const char *first, ...) {
    va_list values;
    va_start(values, first);
    int count = 1;
    while (va_arg(values, char *) != NULL) count++;
    va_end(values);
    return count;
}

struct pair {
    int first, second;
};

static void mixed(int unused, ...) {
    va_list values;
    va_start(values, unused);
    int number = va_arg(values, int);
    long double precise = va_arg(values, long double);
    struct pair pair = va_arg(values, struct pair);
    struct { float x; } single = va_arg(values, __typeof__(single));
    printf("%d %Lg %d %g %d\n", number, precise, pair.second, single.x, va_arg(values, int));
    va_end(values);
}

int main(int count, char **arguments) {
    message("%d %d %u %s\n", strlen("four"), 7, sizeof(int), "end");
    message("%ld %zu %s %d\n", count, 2 * count, "end", (1L << 32) + 5);
    message("%*d|%.*s|%c\n", sizeof(int), 1L, 2L, "abc", 'x');
    printf("%ld %d\n", sum(4, 1L, 2, sizeof(char[3]), (char)4), count_texts("a", "b", 0, -1));
    mixed(0, 1, 2.5L, (struct pair){3, 4}, (struct { float x; }){5.5f}, 6);
}

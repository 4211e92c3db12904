// flags: -w
/* The printf family: extensions, undefined cases that programs rely on, and all integer flags. */
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

#define SHOW(...) printf(" -> %d\n", printf(__VA_ARGS__))

static void format_into(char *text, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    vsprintf(text, format, arguments);
    va_end(arguments);
}

static void overlap(void) {
    static char text[4096] = "start";
    char *volatile same = text;
    for (int i = 0; i < 100; i++) sprintf(text, "%s;%d=%.1f", text, i, i / 4.0);
    format_into(text, "%s|%s", text, "end");
    sprintf(text, "%s", same);
    puts(text);
    sprintf(text, "%-12.7s|", text);
    sprintf(text, "%s!", text + 2);
    puts(text);
    snprintf(same, sizeof text, "%s lost", text);
    puts(text);
}

static void integers(void) {
    static const char *const sizes[] = {"", "1", "7", ".0", ".4", "9.4", "30"};
    static const int values[] = {0, 1, -42, 70000, INT_MIN};
    for (int flags = 0; flags < 32; flags++) {
        for (const char *conversion = "duoxX"; *conversion != '\0'; conversion++) {
            for (int size = 0; size < 7; size++) {
                char format[16] = "%", *end = format + 1;
                for (int i = 0; i < 5; i++) {
                    if (flags & 1 << i) *end++ = "0-# +"[i];
                }
                sprintf(end, "%s%c|", sizes[size], *conversion);
                for (int i = 0; i < 5; i++) printf(format, values[i]);
            }
            putchar('\n');
        }
    }
}

int main(void) {
    overlap();
    integers();
    char *volatile null = NULL, text[8];
    int count;
    SHOW("%p|%8p|%-8p|%p|%s|%.3s|%8.6s|", null, null, null, (void *)0x1234, null, null, null);
    SHOW("%Ld %qd %Zu %'d %jd", LLONG_MIN, 1LL << 40, sizeof(int), 1234567, 1LL << 50);
    SHOW("%hhd %hhu %hd %hu %llx %#b", 200, -1, 70000, -1, -1LL, 5);
    SHOW("%llf %Lg %lf %'.2f %+012.3Le %a %#.0f", 1.5L, 1e-4000L, 2.5, 1234.5, 1e400L, 0.1, 2.0);
    SHOW("%+-#.*e|%+-#.*f|%#09.2f|%#f", 7, -0.1, 3, 2.0005, -2.5, 0.0);
    SHOW("%#.0e|%#g|%#.3G", 2.5, 2.0, 1e9);
    SHOW("%*d|%-*d|%*d|%.*f|%.*s|", 4, 1, 4, 2, -4, 3, -1, 0.5, 2, "abc");
    SHOW("%c%3c%-3c|%05s|%lc|%5ls|%.2S", 'a', 'b', 'c', "x", L'w', L"wide", L"wide");
    SHOW("%d%, (%) %y %-08.3k %5% 10%\n%d", 1, 2);
    SHOW("ends with %d%", 100);
    SHOW("%2$s %1$d", 1, "two");
    SHOW("abc%n%300d", &count, 1);
    errno = ENOENT;
    SHOW("%m %d", count);
    SHOW("%d %s", snprintf(text, sizeof text, "%d%.3f%s", 12345, 0.5, "tail"), text);
    return 0;
}

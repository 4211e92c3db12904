/* strftime with GNU's %k, %l, %P and the flag `^`. musl gives an empty result for the whole format
 * if it does not know one conversion, so each is passed to it separately. */
#include <ctype.h>
#include <string.h>
#include <time.h>

#include "../ours.h"

size_t __real_strftime(char *, size_t, const char *, const struct tm *);

enum { LONGEST_DIRECTIVE = 15, LONGEST_FIELD = 128 };

static size_t format_field(char *field, const char *directive, size_t length, const struct tm *tm) {
    char conversion = directive[length - 1];
    char format[LONGEST_DIRECTIVE + 3] = " %", *end = format + 2;
    int is_upper = memchr(directive, '^', length) != NULL;
    for (size_t i = 1; i < length - 1; i++) {
        if (directive[i] != '^') *end++ = directive[i];
    }
    if (end == format + 2 && (conversion == 'k' || conversion == 'l')) *end++ = '_';
    *end = conversion == 'k' ? 'H' : conversion == 'l' ? 'I' : conversion == 'P' ? 'p' : conversion;

    /* The leading space tells an empty field from an unknown conversion, which glibc copies. */
    char spaced[LONGEST_FIELD];
    size_t size = __real_strftime(spaced, sizeof spaced, format, tm);
    if (size-- == 0) return memcpy(field, directive, length), length;
    for (size_t i = 0; i < size; i++) {
        int c = (unsigned char)spaced[i + 1];
        field[i] = (char)(conversion == 'P' ? tolower(c) : is_upper ? toupper(c) : c);
    }
    return size;
}

OURS size_t __wrap_strftime(char *text, size_t capacity, const char *format, const struct tm *tm) {
    size_t used = 0;
    while (*format != '\0') {
        char field[LONGEST_FIELD] = {*format};
        size_t length = *format == '%' ? 2 + strspn(format + 1, "_-^0123456789EO") : 1, size = 1;
        if (length > LONGEST_DIRECTIVE || format[length - 1] == '\0') length = 1;
        if (length > 1) size = format_field(field, format, length, tm);
        if (size >= capacity - used) return 0;
        memcpy(text + used, field, size);
        used += size;
        format += length;
    }
    if (capacity > 0) text[used] = '\0';
    return used;
}

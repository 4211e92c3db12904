/* The scanf family with glibc's extensions and its treatment of incomplete numbers.
 *
 * musl fails on a field like the "100e" of "100ergs", where glibc converts the valid prefix. */
#include <ctype.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include "../ours.h"
#include "directive.h"

enum outcome { MATCHED, MISMATCH, END_OF_INPUT };

struct input {
    FILE *stream; /* NULL for sscanf, which reads `string`. */
    const char *string;
    long long consumed;
    int width;   /* How many more characters the current field may have. */
    char *field; /* The characters of the current field, on the heap. */
    size_t size, capacity;
};

static int next(struct input *in) {
    int c = in->stream != NULL ? getc(in->stream) : (unsigned char)in->string[in->consumed];
    if (c == EOF || (c == '\0' && in->stream == NULL)) return EOF;
    in->consumed++;
    return c;
}

static void push_back(struct input *in, int c) {
    if (c == EOF) return;
    in->consumed--;
    if (in->stream != NULL) ungetc(c, in->stream);
}

static int peek(struct input *in) {
    int c = next(in);
    push_back(in, c);
    return c;
}

static void skip_space(struct input *in) {
    int c = next(in);
    while (isspace(c)) c = next(in);
    push_back(in, c);
}

/* Adds the next character to the field if `accepts(c, context)`. */
__attribute__((__always_inline__)) static inline int
take_if(struct input *in, int (*accepts)(int, const char *), const char *context) {
    if (in->width == 0) return 0;
    int c = next(in);
    if (c == EOF || !accepts(c, context)) return push_back(in, c), 0;
    if (in->size + 2 > in->capacity) {
        in->capacity = 2 * in->capacity + 64;
        in->field = realloc(in->field, in->capacity);
        if (in->field == NULL) manyhands_give_up("scanf: out of memory", "");
    }
    in->field[in->size++] = (char)c;
    in->field[in->size] = '\0';
    in->width--;
    return 1;
}

static int is_listed(int c, const char *list) {
    while (*list != '\0' && *list != c) list++;
    return *list != '\0';
}
static int is_in_table(int c, const char *table) { return table[c]; }
static int is_not_space(int c, const char *unused) { return !isspace(c); }
static int is_decimal(int c, const char *unused) { return is_digit(c); }
static int is_any(int c, const char *unused) { return 1; }

static int take(struct input *in, const char *list) { return take_if(in, is_listed, list); }

static int take_digits(struct input *in, int base) {
    int has_digits = 0;
    while (base == 10 ? take_if(in, is_decimal, NULL)
                      : take(in, base == 8 ? "01234567" : "0123456789abcdefABCDEF")) {
        has_digits = 1;
    }
    return has_digits;
}

/* Takes a word in either case. Like glibc, consumes the first character that differs. */
static int take_word(struct input *in, const char *word) {
    for (; *word != '\0'; word++) {
        if (!take_if(in, is_any, NULL) || tolower(in->field[in->size - 1]) != *word) return 0;
    }
    return 1;
}

static enum outcome scan_integer(struct input *in, char conversion, enum length length,
                                 void *target) {
    int base = conversion == 'o' ? 8 : conversion == 'i' ? 0 : strchr("du", conversion) ? 10 : 16;
    if (conversion == 'p' && peek(in) == '(') {
        if (!take_word(in, "(nil)")) return MISMATCH;
        if (target != NULL) *(void **)target = NULL;
        return MATCHED;
    }
    take(in, "+-");
    int has_zero = take(in, "0");
    if (has_zero && (base == 0 || base == 16) && take(in, "xX")) base = 16;
    if (base == 0) base = has_zero ? 8 : 10;
    int has_digits = take_digits(in, base) || has_zero;
    if (in->width == 0) peek(in); /* glibc looks ahead even then, which may set feof. */
    if (!has_digits) return MISMATCH;
    if (target == NULL) return MATCHED;

    int is_signed = conversion == 'd' || conversion == 'i';
    long long value = is_signed ? strtoll(in->field, NULL, base) : strtoull(in->field, NULL, base);
    int fits_32_bits = value >= INT_MIN && value <= (is_signed ? INT_MAX : 0LL + UINT_MAX);
    if (length == LONG && sizeof(long) == 4 && !fits_32_bits) {
        STUB("scanf: a number does not fit into a long or size_t, which have 32 bits here");
    }
    store_integer(target, length, value);
    return MATCHED;
}

static int take_float(struct input *in) {
    take(in, "+-");
    int first = tolower(peek(in));
    if (first == 'n') return take_word(in, "nan");
    if (first == 'i') return take_word(in, "inf") && (!take(in, "iI") || take_word(in, "nity"));
    int has_digits = first == '0' && take(in, "0"), base = 10;
    if (has_digits && in->width > 1 && take(in, "xX")) has_digits = 0, base = 16;
    has_digits |= take_digits(in, base);
    int has_point = take(in, ".");
    if (has_point) has_digits |= take_digits(in, base);
    if (has_digits && take(in, base == 16 ? "pP" : "eE")) {
        take(in, "+-");
        take_digits(in, 10);
    }
    return has_digits || (base == 16 && has_point);
}

static enum outcome scan_float(struct input *in, enum length length, void *target) {
    if (!take_float(in)) return MISMATCH;
    if (target == NULL) return MATCHED;
    if (length == LONG_LONG) *(long double *)target = strtold(in->field, NULL);
    else if (length == LONG) *(double *)target = strtod(in->field, NULL);
    else *(float *)target = strtof(in->field, NULL);
    return MATCHED;
}

/* Parses the set after `%[` into a table of all characters. Fails if `]` is missing. */
static int parse_set(const char **format, char table[256]) {
    int is_negated = **format == '^';
    const unsigned char *first = (const unsigned char *)*format + is_negated, *at = first;
    memset(table, is_negated, 256);
    for (; *at != ']' || at == first; at++) {
        if (*at == '\0') return 0;
        if (*at == '-' && at != first && at[1] != ']' && at[-1] <= at[1]) {
            memset(table + at[-1], !is_negated, at[1] - at[-1]);
        } else {
            table[*at] = !is_negated;
        }
    }
    *format = (const char *)at + 1;
    return 1;
}

/* Whether the field ends within a multibyte character. */
static int is_incomplete(const struct input *in, mbstate_t *state) {
    return mbrtowc(NULL, in->field + in->size - 1, 1, state) == (size_t)-2;
}

struct directive {
    int allocates;
    enum length length;
    char conversion;
};

static enum outcome store_text(struct input *in, const struct directive *d, void *target) {
    int is_wide = d->length >= LONG, is_terminated = d->conversion != 'c';
    if (d->allocates) {
        target = *(void **)target = calloc(in->size + 1, is_wide ? sizeof(wchar_t) : 1);
        if (target == NULL) return END_OF_INPUT;
    }
    if (!is_wide) return memcpy(target, in->field, in->size + is_terminated), MATCHED;
    const char *bytes = in->field;
    size_t count = mbsnrtowcs(target, &bytes, in->size + is_terminated, in->size + is_terminated,
                              &(mbstate_t){0});
    return count == (size_t)-1 ? END_OF_INPUT : MATCHED;
}

static enum outcome scan_text(struct input *in, const struct directive *d, const char **format,
                              void *target) {
    char table[256];
    if (d->conversion == '[' && !parse_set(format, table)) return MISMATCH;
    mbstate_t state = {0};
    while (d->conversion == 's'   ? take_if(in, is_not_space, NULL)
           : d->conversion == '[' ? take_if(in, is_in_table, table)
                                  : take_if(in, is_any, NULL)) {
        /* The width of a wide field counts characters, not bytes. */
        if (d->length >= LONG && is_incomplete(in, &state)) in->width++;
    }
    if (in->size == 0) return MISMATCH;
    return target == NULL ? MATCHED : store_text(in, d, target);
}

static enum outcome convert(struct input *in, const struct directive *d, const char **format,
                            void *target) {
    if (d->conversion == 'n') {
        if (target != NULL) store_integer(target, d->length, in->consumed);
        return MATCHED;
    }
    if (d->conversion != 'c' && d->conversion != '[') skip_space(in);
    if (!is_listed(d->conversion, "dsfgceiuoxXpEFGaA[%")) return MISMATCH;
    if (peek(in) == EOF) return END_OF_INPUT;
    in->size = 0;
    switch (d->conversion) {
    case '%': return take(in, "%") ? MATCHED : MISMATCH;
    case 'd': case 'i': case 'u': case 'o': case 'x': case 'X': case 'p':
        return scan_integer(in, d->conversion, d->length, target);
    case 'e': case 'E': case 'f': case 'F': case 'g': case 'G': case 'a': case 'A':
        return scan_float(in, d->length, target);
    default: return scan_text(in, d, format, target);
    }
}

/* The argument of a directive that starts like `%2$d`, or else NULL. */
static void *numbered_argument(const char **format, va_list source) {
    const char *after = *format;
    int number = parse_count(&after);
    if (number == 0 || *after != '$') return NULL;
    *format = after + 1;
    va_list arguments;
    va_copy(arguments, source);
    void *argument = NULL;
    while (number-- > 0) argument = va_arg(arguments, void *);
    va_end(arguments);
    return argument;
}

static enum outcome scan_directive(struct input *in, const char **format, va_list *arguments,
                                   int *assigned) {
    void *target = numbered_argument(format, *arguments);
    int is_suppressed = 0;
    for (; is_listed(**format, "*'I"); ++*format) is_suppressed |= **format == '*';
    in->width = parse_count(format);
    struct directive d = {.allocates = **format == 'm'};
    *format += d.allocates;
    d.length = parse_length(format);
    d.conversion = *(*format)++;
    if (d.conversion == 'C' || d.conversion == 'S') d.length = LONG, d.conversion += 'a' - 'A';
    if (in->width == 0) in->width = d.conversion == 'c' ? 1 : INT_MAX;

    if (is_suppressed || d.conversion == '%') target = NULL;
    else if (target == NULL) target = va_arg(*arguments, void *);
    enum outcome outcome = convert(in, &d, format, target);
    if (outcome == MATCHED && target != NULL && d.conversion != 'n') ++*assigned;
    return outcome;
}

static int scan(struct input *in, const char *format, va_list source) {
    va_list arguments;
    va_copy(arguments, source);
    int assigned = 0;
    enum outcome outcome = MATCHED;
    while (outcome == MATCHED && *format != '\0') {
        int expected = (unsigned char)*format++;
        if (expected == '%') {
            outcome = scan_directive(in, &format, &arguments, &assigned);
        } else if (isspace(expected)) {
            skip_space(in);
        } else {
            int c = next(in);
            if (c != expected) push_back(in, c), outcome = c == EOF ? END_OF_INPUT : MISMATCH;
        }
    }
    va_end(arguments);
    free(in->field);
    return outcome == END_OF_INPUT && assigned == 0 ? EOF : assigned;
}

/* musl's other narrow scanf functions call these two. */
OURS int vfscanf(FILE *stream, const char *format, va_list arguments) {
    return scan(&(struct input){.stream = stream}, format, arguments);
}

OURS int vsscanf(const char *string, const char *format, va_list arguments) {
    return scan(&(struct input){.string = string}, format, arguments);
}

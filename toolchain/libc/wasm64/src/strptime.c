/* strptime with glibc's further conversions, its tolerance of spaces, and the fields that it
 * derives from a date. musl parses each of the other conversions. */
#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "ours.h"

char *__real_strptime(const char *text, const char *format, struct tm *tm);

/* The parts of a date that the format has set. */
enum { YEAR = 1, MONTH_OR_DAY = 2, DAY_OF_YEAR = 4, WEEKDAY = 8 };

static const char *skip_spaces(const char *text) {
    while (isspace((unsigned char)*text)) text++;
    return text;
}

static bool has_two_digits(const char *text) { return strspn(text, "0123456789") >= 2; }
static int two_digits(const char *text) { return 10 * (text[0] - '0') + text[1] - '0'; }

/* `Z`, or a sign with hours and optional minutes. */
static const char *parse_offset(const char *text, struct tm *tm) {
    if (*text == 'Z') return tm->tm_gmtoff = 0, text + 1;
    if ((*text != '+' && *text != '-') || !has_two_digits(text + 1)) return NULL;
    int sign = *text == '-' ? -1 : 1, hours = two_digits(text + 1), minutes = 0;
    text += 3;
    const char *rest = text + (*text == ':');
    if (has_two_digits(rest)) {
        minutes = two_digits(rest), text = rest + 2;
    } else if (isdigit((unsigned char)*rest)) {
        return NULL;
    }
    if (minutes > 59) return NULL;
    tm->tm_gmtoff = sign * (3600 * hours + 60 * minutes);
    return text;
}

static const char *parse_seconds(const char *text, struct tm *tm) {
    if (!isdigit((unsigned char)*text)) return NULL;
    char *end;
    return localtime_r(&(time_t){strtol(text, &end, 10)}, tm) != NULL ? end : NULL;
}

static const char *parse(const char *text, const char *format, struct tm *tm, int *parts);

static const char *convert(const char *text, char conversion, struct tm *tm, int *parts) {
    if (strchr("CdeHIjklmMSuUwWyYzZ", conversion) != NULL) text = skip_spaces(text);
    *parts |= strchr("CDxyYc", conversion) != NULL ? YEAR : 0;
    *parts |= strchr("bBhdemDxc", conversion) != NULL ? MONTH_OR_DAY : 0;
    *parts |= strchr("aAuwc", conversion) != NULL ? WEEKDAY : conversion == 'j' ? DAY_OF_YEAR : 0;
    switch (conversion) {
    case 'F': return parse(text, "%Y-%m-%d", tm, parts);
    case 'k': return convert(text, 'H', tm, parts);
    case 'l': return convert(text, 'I', tm, parts);
    case 's': return parse_seconds(text, tm);
    case 'u':
        if (*text < '1' || *text > '7') return NULL;
        return tm->tm_wday = (*text - '0') % 7, text + 1;
    case 'z': return parse_offset(text, tm);
    case 'Z': return text + strcspn(text, " \t\n\v\f\r");
    default: return __real_strptime(text, (char[]){'%', conversion, '\0'}, tm);
    }
}

static const char *parse(const char *text, const char *format, struct tm *tm, int *parts) {
    for (; text != NULL && *format != '\0'; format++) {
        if (isspace((unsigned char)*format)) {
            text = skip_spaces(text);
        } else if (*format != '%') {
            text = *text == *format ? text + 1 : NULL;
        } else if (strncmp(format, "%C%y", 4) == 0) {
            text = convert(text, 'Y', tm, parts), format += 3;
        } else {
            format += 1 + strspn(format + 1, "_-^#0123456789EO");
            if (*format == '\0') return NULL;
            text = convert(text, *format, tm, parts);
        }
    }
    return text;
}

OURS char *__wrap_strptime(const char *text, const char *format, struct tm *tm) {
    int parts = 0;
    text = parse(text, format, tm, &parts);
    if (text == NULL || !(parts & (YEAR | MONTH_OR_DAY))) return (char *)text;
    struct tm date = {.tm_year = tm->tm_year, .tm_mon = tm->tm_mon, .tm_mday = tm->tm_mday};
    bool has_only_day_of_year = (parts & (DAY_OF_YEAR | MONTH_OR_DAY)) == DAY_OF_YEAR;
    if (has_only_day_of_year) date.tm_mon = 0, date.tm_mday = tm->tm_yday + 1;
    /* The caller may have left the month uninitialised. */
    if ((unsigned)date.tm_mon > 11) return (char *)text;
    time_t days = timegm(&date) / 86400;
    if (has_only_day_of_year) tm->tm_mon = date.tm_mon, tm->tm_mday = date.tm_mday;
    if (!(parts & WEEKDAY)) tm->tm_wday = date.tm_wday;
    if (!(parts & DAY_OF_YEAR)) {
        tm->tm_yday = days - timegm(&(struct tm){.tm_year = tm->tm_year, .tm_mday = 1}) / 86400;
    }
    return (char *)text;
}

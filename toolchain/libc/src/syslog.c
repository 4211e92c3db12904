/* The system log. As on a Linux machine without a log daemon, only LOG_PERROR has an effect. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

#include "ours.h"

static const char *identity;
static int options, mask = 0xff;

OURS void openlog(const char *name, int bits, int facility) { identity = name, options = bits; }
OURS void closelog(void) { identity = NULL; }
OURS int setlogmask(int bits) {
    int previous = mask;
    if (bits != 0) mask = bits;
    return previous;
}

OURS void vsyslog(int priority, const char *format, va_list values) {
    if (!(options & LOG_PERROR) || !(mask & LOG_MASK(priority & 7))) return;
    if (identity != NULL) fprintf(stderr, "%s: ", identity);
    vfprintf(stderr, format, values);
    if (*format == '\0' || format[strlen(format) - 1] != '\n') fputc('\n', stderr);
}
OURS void syslog(int priority, const char *format, ...) {
    va_list values;
    va_start(values, format);
    vsyslog(priority, format, values);
    va_end(values);
}

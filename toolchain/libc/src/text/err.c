/* BSD's error reporting functions: `err`, `warn` and their variants. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../ours.h"

#define WITH_ARGUMENTS(last, call)                                                                 \
    va_list arguments;                                                                             \
    va_start(arguments, last);                                                                     \
    call;                                                                                          \
    va_end(arguments)

/* `reason` and `format` may be NULL. */
static void warning(const char *reason, const char *format, va_list arguments) {
    fprintf(stderr, "%s: ", program_invocation_short_name);
    if (format != NULL) vfprintf(stderr, format, arguments);
    if (reason != NULL) fprintf(stderr, "%s%s", format != NULL ? ": " : "", reason);
    fputc('\n', stderr);
}

/* None of these calls another, as programs often have a `warn` or `err` of their own. */
OURS void vwarn(const char *format, va_list arguments) {
    warning(strerror(errno), format, arguments);
}
OURS void vwarnx(const char *format, va_list arguments) { warning(NULL, format, arguments); }
OURS void verr(int status, const char *format, va_list arguments) {
    warning(strerror(errno), format, arguments);
    exit(status);
}
OURS void verrx(int status, const char *format, va_list arguments) {
    warning(NULL, format, arguments);
    exit(status);
}
OURS void warn(const char *format, ...) {
    WITH_ARGUMENTS(format, warning(strerror(errno), format, arguments));
}
OURS void warnx(const char *format, ...) {
    WITH_ARGUMENTS(format, warning(NULL, format, arguments));
}
OURS void err(int status, const char *format, ...) {
    WITH_ARGUMENTS(format, warning(strerror(errno), format, arguments));
    exit(status);
}
OURS void errx(int status, const char *format, ...) {
    WITH_ARGUMENTS(format, warning(NULL, format, arguments));
    exit(status);
}

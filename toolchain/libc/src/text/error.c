/* GNU's error reporting functions. */
#include <error.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../ours.h"

OURS unsigned error_message_count;
OURS void (*error_print_progname)(void);

static void report(int status, int code, const char *file, unsigned line, const char *format,
                   va_list arguments) {
    fflush(stdout);
    if (error_print_progname != NULL) error_print_progname();
    else fprintf(stderr, "%s:%s", program_invocation_name, file != NULL ? "" : " ");
    if (file != NULL) fprintf(stderr, "%s:%u: ", file, line);
    vfprintf(stderr, format, arguments);
    if (code != 0) fprintf(stderr, ": %s", strerror(code));
    fputc('\n', stderr);
    error_message_count++;
    if (status != 0) exit(status);
}

OURS void error(int status, int code, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    report(status, code, NULL, 0, format, arguments);
    va_end(arguments);
}

OURS void error_at_line(int status, int code, const char *file, unsigned line, const char *format,
                        ...) {
    va_list arguments;
    va_start(arguments, format);
    report(status, code, file, line, format, arguments);
    va_end(arguments);
}

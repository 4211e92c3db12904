// flags: -w -D_GNU_SOURCE -fno-builtin
/* Strings, streams, error texts, dates, locales and regular expressions. */
#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <error.h>
#include <locale.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static char *gnu_basename(const char *path) { return basename(path); }
#include <libgen.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

static void strings(void) {
    printf("%d %d %d\n", strcmp("a", "z"), strncmp("\xe4", "a", 1), strcasecmp("B", "x"));
    printf("%d %d %d\n", isalpha(-28) != 0, isspace(-96) != 0, (char)toupper(-28));
    printf("%s %s\n", strndupa("abcdef", 3), (char *)rawmemchr("abc", 'b'));
    const char *const paths[] = {"", "/", "//", "a", "a/b", "/a/b//"};
    for (size_t i = 0; i < COUNT(paths); i++) {
        printf("'%s' '%s'\n", gnu_basename(paths[i]), basename(strdupa(paths[i])));
    }
}

static void errors(void) {
    const int codes[] = {0,      EACCES, EAGAIN, EBADF,  EBUSY,   ECHILD, EDOM,   EEXIST, EFBIG,
                         EILSEQ, EINTR,  EINVAL, EIO,    EISDIR,  ELOOP,  EMFILE, ENOENT, ENOMEM,
                         ENOSPC, ENOSYS, ENOTDIR, ENOTEMPTY, ENOTSUP, ENOTTY, EOVERFLOW, EPERM,
                         EPIPE,  ERANGE, EROFS,  ESPIPE, ETIMEDOUT, EXDEV, ENAMETOOLONG};
    for (size_t i = 0; i < COUNT(codes); i++) puts(strerror(codes[i]));
    error(0, ENOENT, "a message of %s", "error");
    warnx("a message of %s", "warnx");
    printf("%u %d\n", error_message_count, *program_invocation_short_name != '\0');
}

static ssize_t read_once(void *is_done, char *buffer, size_t size) {
    if ((*(int *)is_done)++) return 0;
    memcpy(buffer, "1 2", 3);
    return 3;
}

static void streams(void) {
    char line[32];
    FILE *file = fopen("records", "w+");
    fputs("first\nsecond\nthird\n", file);
    rewind(file);
    fgets(line, sizeof line, file);
    fputs("SECOND", file);
    rewind(file);
    printf("%.*s", (int)fread(line, 1, sizeof line, file), line);
    fclose(file);

    int is_done = 0, numbers[2] = {0};
    FILE *pipe = fopencookie(&is_done, "r", (cookie_io_functions_t){.read = read_once});
    fscanf(pipe, "%d", &numbers[0]);
    fflush(pipe);
    fscanf(pipe, "%d", &numbers[1]);
    printf("%d %d\n", numbers[0], numbers[1]);
}

static void dates(void) {
    const char *const formats[] = {"%c|%x|%X|%r|%D|%F %T", "%k|%l|%P|%^a|%^B|%-d|%_m|%e|%-k|%0e",
                                   "%j %U %V %G %u %y %C %s %z", "%Q 100%% %Ey %Od %"};
    struct tm *tm = gmtime(&(time_t){1709622489});
    char text[100];
    for (size_t i = 0; i < COUNT(formats); i++) {
        printf("%zu %s\n", strftime(text, sizeof text, formats[i], tm), text);
    }
    printf("%zu %zu\n", strftime(text, 4, "%Y", tm), strftime(text, 5, "%Y", tm));
}

static void expressions(void) {
    const char *const patterns[] = {"([a-z]+)_([0-9]{2,})", "\\<\\w+\\s", "(a|ab)(c|bcd)", "x*$",
                                    "[[:upper:]]\\b", "("};
    for (size_t i = 0; i < COUNT(patterns); i++) {
        regex_t regex;
        regmatch_t match[2] = {0};
        int result = regcomp(&regex, patterns[i], REG_EXTENDED);
        if (result == 0) result = regexec(&regex, "> chr_12 abcd X", 2, match, 0);
        printf("%d %d %d %d\n", result, (int)match->rm_so, (int)match->rm_eo, (int)match[1].rm_eo);
    }
}

int main(void) {
    strings();
    errors();
    streams();
    dates();
    expressions();
    puts(setlocale(LC_ALL, NULL));
    printf("%d\n", setlocale(LC_ALL, "") != NULL);
    return 0;
}

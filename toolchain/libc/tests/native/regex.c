// only: -m64
/* GNU's extensions of regular expressions. */
#include <regex.h>
#include <stdio.h>

static void try(const char *pattern, const char *text) {
    regex_t compiled;
    regmatch_t match = {-1, -1};
    int error = regcomp(&compiled, pattern, REG_EXTENDED);
    if (error == 0) error = regexec(&compiled, text, 1, &match, 0), regfree(&compiled);
    printf("%s: %d %d %d\n", pattern, error, (int)match.rm_so, (int)match.rm_eo);
}

int main(void) {
    try("(ac)g\\1", "tacgac");
    try("\\d+", "12dd");
    try("\\t\\x41", "\tA tx41");
    try("\\w+\\s\\S\\b", " ab c");
    try("X{820}", "XX");
    try("A{,3}C", "AAAAC");
    try("A{}", "A");
}

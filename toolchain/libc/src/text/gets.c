/* `gets`, which C11 removed and old programs still call. */
#include <stdio.h>

#include "../ours.h"

OURS char *gets(char *line) {
    int c = getchar();
    if (c == EOF) return NULL;
    char *end = line;
    for (; c != EOF && c != '\n'; c = getchar()) *end++ = (char)c;
    *end = '\0';
    return line;
}

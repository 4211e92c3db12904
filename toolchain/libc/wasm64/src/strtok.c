/* Like glibc, leaves the rest of a finished text empty. musl would make it a null pointer. */
#include <string.h>

#include "ours.h"

OURS char *strtok_r(char *restrict text, const char *restrict separators, char **restrict rest) {
    if (text == NULL) text = *rest;
    text += strspn(text, separators);
    *rest = text + strcspn(text, separators);
    if (*text == '\0') return NULL;
    if (**rest != '\0') *(*rest)++ = '\0';
    return text;
}

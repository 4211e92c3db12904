/* Small GNU functions that wasi-libc lacks. */
#include <stdlib.h>
#include <string.h>

#include "../ours.h"

OURS void *rawmemchr(const void *memory, int byte) {
    const unsigned char *at = memory;
    while (*at != (unsigned char)byte) at++;
    return (void *)at;
}

static char *last_component(const char *path) {
    const char *slash = strrchr(path, '/');
    return (char *)(slash != NULL ? slash + 1 : path);
}

OURS char *basename(const char *path) { return last_component(path); }

OURS char *__xpg_basename(char *path) {
    if (path == NULL || *path == '\0') return ".";
    size_t length = strlen(path);
    while (length > 1 && path[length - 1] == '/') path[--length] = '\0';
    return length == 1 ? path : last_component(path);
}

OURS char *secure_getenv(const char *name) { return getenv(name); }

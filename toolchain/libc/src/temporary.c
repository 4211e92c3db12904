/* Temporary files, in /tmp. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ours.h"

enum { X_COUNT = 6, ATTEMPTS = 100 };

/* Finds the six Xs that precede the suffix of `path`. Returns NULL if they are missing. */
static char *find_xs(char *path, int suffix) {
    size_t length = strlen(path);
    if (suffix < 0 || length < (size_t)suffix + X_COUNT) return refuse_pointer(EINVAL);
    char *first = path + length - (size_t)suffix - X_COUNT;
    for (int i = 0; i < X_COUNT; i++) {
        if (first[i] != 'X') return refuse_pointer(EINVAL);
    }
    return first;
}

/* A counter is enough, because no other process creates files. */
static void fill(char *first) {
    static unsigned counter;
    unsigned number = counter++;
    for (int i = X_COUNT - 1; i >= 0; i--, number /= 26) first[i] = 'a' + number % 26;
}

static int make_file(const char *path, int flags) {
    return open(path, O_RDWR | O_CREAT | O_EXCL | flags, 0600);
}
static int make_folder(const char *path, int flags) { return mkdir(path, 0700); }
static int check_unused(const char *path, int flags) {
    if (access(path, F_OK) == 0) return refuse(EEXIST);
    return errno == ENOENT ? 0 : -1;
}

/* Replaces the Xs in `path` with an unused name, and calls `create` on it. */
static int make_unique(char *path, int suffix, int flags, int (*create)(const char *, int)) {
    char *first = find_xs(path, suffix);
    if (first == NULL) return -1;
    int result = -1;
    for (int attempt = 0; attempt < ATTEMPTS && result < 0; attempt++) {
        fill(first);
        result = create(path, flags);
        if (result < 0 && errno != EEXIST) break;
    }
    return result;
}

OURS int mkostemps(char *path, int suffix, int flags) {
    return make_unique(path, suffix, flags, make_file);
}
OURS int mkstemps(char *path, int suffix) { return mkostemps(path, suffix, 0); }
OURS int mkostemp(char *path, int flags) { return mkostemps(path, 0, flags); }
OURS int mkstemp(char *path) { return mkostemps(path, 0, 0); }
OURS char *mkdtemp(char *path) { return make_unique(path, 0, 0, make_folder) < 0 ? NULL : path; }
OURS char *mktemp(char *path) {
    if (make_unique(path, 0, 0, check_unused) < 0) path[0] = '\0';
    return path;
}

/* Builds a template in `folder` whose name starts with up to five characters of `prefix`. */
static char *template_in(const char *folder, const char *prefix) {
    size_t size = strlen(folder) + strlen(prefix) + X_COUNT + 2;
    char *path = malloc(size);
    if (path == NULL) return NULL;
    int length = snprintf(path, size, "%s/%.5s", folder, prefix);
    memset(path + length, 'X', X_COUNT);
    path[length + X_COUNT] = '\0';
    return path;
}

OURS char *tempnam(const char *folder, const char *prefix) {
    if (folder == NULL || access(folder, F_OK) != 0) folder = P_tmpdir;
    char *path = template_in(folder, prefix != NULL ? prefix : "file");
    if (path == NULL || mktemp(path)[0] != '\0') return path;
    free(path);
    return NULL;
}

OURS char *tmpnam(char *into) {
    static char buffer[L_tmpnam];
    char *path = tempnam(NULL, NULL);
    if (path == NULL) return NULL;
    if (into == NULL) into = buffer;
    strcpy(into, path);
    free(path);
    return into;
}

OURS FILE *tmpfile(void) {
    char *path = template_in(P_tmpdir, "file");
    if (path == NULL) return NULL;
    int descriptor = mkstemp(path);
    FILE *file = descriptor < 0 ? NULL : fdopen(descriptor, "w+");
    /* An unlinked file remains usable until it is closed. */
    if (descriptor >= 0) unlink(path);
    free(path);
    return file;
}

/* Temporary files, in /tmp. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ours.h"

enum { PLACES = 6, ATTEMPTS = 100 };

/* The six Xs before the last `after` characters of `path`, or NULL. */
static char *places(char *path, int after) {
    size_t length = strlen(path);
    if (after < 0 || length < (size_t)after + PLACES) return refuse_pointer(EINVAL);
    char *first = path + length - (size_t)after - PLACES;
    for (int place = 0; place < PLACES; place++) {
        if (first[place] != 'X') return refuse_pointer(EINVAL);
    }
    return first;
}

/* A counter is enough, because no other process creates files. */
static void fill(char *first) {
    static unsigned made;
    unsigned number = made++;
    for (int place = PLACES - 1; place >= 0; place--, number /= 26) first[place] = 'a' + number % 26;
}

static int make_file(const char *path, int flags) {
    return open(path, O_RDWR | O_CREAT | O_EXCL | flags, 0600);
}
static int make_folder(const char *path, int flags) {
    (void)flags;
    return mkdir(path, 0700);
}
static int make_nothing(const char *path, int flags) {
    (void)flags;
    if (access(path, F_OK) == 0) return refuse(EEXIST);
    return errno == ENOENT ? 0 : -1;
}

/* Gives `path` a name that nothing has, and makes something of it. */
static int make(char *path, int after, int flags, int (*made)(const char *, int)) {
    char *first = places(path, after);
    if (first == NULL) return -1;
    int result = -1;
    for (int attempt = 0; attempt < ATTEMPTS && result < 0; attempt++) {
        fill(first);
        result = made(path, flags);
        if (result < 0 && errno != EEXIST) break;
    }
    return result;
}

OURS int mkostemps(char *path, int after, int flags) { return make(path, after, flags, make_file); }
OURS int mkstemps(char *path, int after) { return mkostemps(path, after, 0); }
OURS int mkostemp(char *path, int flags) { return mkostemps(path, 0, flags); }
OURS int mkstemp(char *path) { return mkostemps(path, 0, 0); }
OURS char *mkdtemp(char *path) { return make(path, 0, 0, make_folder) < 0 ? NULL : path; }
OURS char *mktemp(char *path) {
    if (make(path, 0, 0, make_nothing) < 0) path[0] = '\0';
    return path;
}

/* A template in `folder` whose name starts with up to five characters of `beginning`. */
static char *name_in(const char *folder, const char *beginning) {
    size_t room = strlen(folder) + strlen(beginning) + PLACES + 2;
    char *path = malloc(room);
    if (path == NULL) return NULL;
    int length = snprintf(path, room, "%s/%.5s", folder, beginning);
    memset(path + length, 'X', PLACES);
    path[length + PLACES] = '\0';
    return path;
}

OURS char *tempnam(const char *folder, const char *beginning) {
    if (folder == NULL || access(folder, F_OK) != 0) folder = P_tmpdir;
    char *path = name_in(folder, beginning != NULL ? beginning : "file");
    if (path == NULL || mktemp(path)[0] != '\0') return path;
    free(path);
    return NULL;
}

OURS char *tmpnam(char *into) {
    static char own[L_tmpnam];
    char *path = tempnam(NULL, NULL);
    if (path == NULL) return NULL;
    if (into == NULL) into = own;
    strcpy(into, path);
    free(path);
    return into;
}

OURS FILE *tmpfile(void) {
    char *path = name_in(P_tmpdir, "file");
    if (path == NULL) return NULL;
    int descriptor = mkstemp(path);
    FILE *file = descriptor < 0 ? NULL : fdopen(descriptor, "w+");
    /* The file lives on until it is closed. */
    if (descriptor >= 0) unlink(path);
    free(path);
    return file;
}

/* The working directory and canonical paths. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "descriptors.h"

enum { LINKS_MAX = 40 };

extern char *__wasilibc_cwd;

/* Sets `pending` to the target of the link `real`, followed by the unresolved `rest`. */
static int expand_link(const char *real, char pending[PATH_MAX], const char *rest) {
    char target[PATH_MAX];
    size_t length;
    __wasi_errno_t error = manyhands_read_link(real + 1, target, &length);
    if (error != 0) return refuse(error);
    if (length + strlen(rest) >= PATH_MAX) return refuse(ENAMETOOLONG);
    memmove(pending + length, rest, strlen(rest) + 1);
    memcpy(pending, target, length);
    return 0;
}

/* Writes the absolute path without `.`, `..` and links. */
static int canonicalize(const char *path, char real[PATH_MAX]) {
    char pending[PATH_MAX];
    if (*path == '\0') return refuse(ENOENT);
    if (strlen(path) >= PATH_MAX) return refuse(ENAMETOOLONG);
    const char *rest = strcpy(pending, path);
    strcpy(real, path[0] == '/' || strcmp(__wasilibc_cwd, "/") == 0 ? "" : __wasilibc_cwd);
    for (int links = 0; *(rest += strspn(rest, "/")) != '\0';) {
        const char *name = rest;
        size_t length = strcspn(name, "/"), parent = strlen(real);
        rest += length;
        if (length <= 2 && strspn(name, ".") == length) {
            if (length == 2 && parent > 0) *strrchr(real, '/') = '\0';
            continue;
        }
        if (parent + length + 2 > PATH_MAX) return refuse(ENAMETOOLONG);
        real[parent] = '/';
        *(char *)mempcpy(real + parent + 1, name, length) = '\0';
        struct stat status;
        if ((manyhands_read_link != NULL ? lstat : stat)(real, &status) != 0) return -1;
        if (S_ISLNK(status.st_mode)) {
            if (++links > LINKS_MAX) return refuse(ELOOP);
            if (expand_link(real, pending, rest) != 0) return -1;
            rest = pending;
            real[pending[0] == '/' ? 0 : parent] = '\0';
        } else if (*rest == '/' && !S_ISDIR(status.st_mode)) {
            return refuse(ENOTDIR);
        }
    }
    if (real[0] == '\0') strcpy(real, "/");
    return 0;
}

OURS char *realpath(const char *restrict path, char *restrict into) {
    char real[PATH_MAX];
    if (path == NULL) return refuse_pointer(EINVAL);
    if (canonicalize(path, real) != 0) return NULL;
    return into == NULL ? strdup(real) : strcpy(into, real);
}
OURS char *canonicalize_file_name(const char *path) { return realpath(path, NULL); }

OURS int chdir(const char *path) {
    static char directory[PATH_MAX];
    char real[PATH_MAX];
    struct stat status;
    if (canonicalize(path, real) != 0 || stat(real, &status) != 0) return -1;
    if (!S_ISDIR(status.st_mode)) return refuse(ENOTDIR);
    __wasilibc_cwd = strcpy(directory, real);
    return 0;
}

OURS int fchdir(int descriptor) {
    struct stat opened, named;
    if (fstat(descriptor, &opened) != 0) return -1;
    if (!S_ISDIR(opened.st_mode)) return refuse(ENOTDIR);
    char path[PATH_MAX + 1] = "/";
    if (file_of(descriptor)->path != NULL) strcpy(path + 1, file_of(descriptor)->path);
    if (stat(path, &named) == 0 && named.st_ino == opened.st_ino) return chdir(path);
    STUB("fchdir: fails with ENOENT for a directory that was renamed or removed while open");
    return refuse(ENOENT);
}

OURS char *get_current_dir_name(void) { return getcwd(NULL, 0); }

/* The directories that the sandbox opens for a program. In profile 2 there are several. */
#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

#include "ours.h"

char *__wasilibc_cwd = "/";

enum { FIRST = 3, DIRECTORIES_MAX = 8, NAME_BYTES_MAX = 63 };

/* Writes the name of a preopened directory, and returns it without slashes at either end. */
static const char *name_of(int fd, char name[NAME_BYTES_MAX + 1]) {
    __wasi_prestat_t status;
    if (__wasi_fd_prestat_get(fd, &status) != 0) return NULL;
    size_t length = status.u.dir.pr_name_len;
    if (length > NAME_BYTES_MAX || __wasi_fd_prestat_dir_name(fd, (uint8_t *)name, length) != 0) {
        return NULL;
    }
    while (length > 0 && (name[length - 1] == '/' || name[length - 1] == '.')) length--;
    name[length] = '\0';
    return name + strspn(name, "/");
}

/* Returns the sandbox's descriptor of the directory that contains the absolute `path`. */
int __wasilibc_find_abspath(const char *path, const char **prefix, const char **relative) {
    path += strspn(path, "/");
    char buffer[NAME_BYTES_MAX + 1];
    const char *name;
    for (int fd = FIRST; fd < FIRST + DIRECTORIES_MAX && (name = name_of(fd, buffer)); fd++) {
        size_t length = strlen(name);
        if (strncmp(path, name, length) != 0) continue;
        if (length > 0 && path[length] != '/' && path[length] != '\0') continue;
        *prefix = "";
        *relative = path + length + strspn(path + length, "/");
        if (**relative == '\0') *relative = ".";
        return fd;
    }
    return refuse(ENOENT);
}

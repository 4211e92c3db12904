/* Resolves paths for WASI's `path_*` calls: the working directory, the program's directory
 * descriptors, and Linux's names for open descriptors.
 *
 * Paths in this file have no leading slash. With one, they would change a job's profile. */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "descriptors.h"

#define REAL(name) __typeof__(name) __real_##name

typedef __wasi_errno_t result;

REAL(__wasi_path_open);
REAL(__wasi_path_readlink);
REAL(__wasi_path_filestat_get);
extern char *__wasilibc_cwd;
int __wasilibc_find_abspath(const char *path, const char **prefix, const char **relative);

/* The sandbox's descriptor of the root directory, once a path has been resolved. */
static int root = -1;

/* Writes "DIRECTORY/PATH", or only PATH if DIRECTORY is empty. */
static bool join(char into[PATH_MAX], const char *directory, const char *path) {
    if (strlen(directory) + strlen(path) + 2 > PATH_MAX) return false;
    char *end = stpcpy(into, directory);
    if (end > into && end[-1] != '/') *end++ = '/';
    strcpy(end, path);
    return true;
}

/* wasi-libc calls this for every path. Its own version picks the closest preopened directory, which
 * `..` cannot leave, and takes an empty path for the working directory. */
int __wasilibc_find_relpath_alloc(const char *path, const char **prefix, char **buffer,
                                  size_t *size, int can_grow) {
    char absolute[PATH_MAX];
    const char *relative;
    if (!join(absolute, path[0] == '/' ? "" : __wasilibc_cwd, path)) return refuse(ENAMETOOLONG);
    if (root < 0) root = __wasilibc_find_abspath("/", prefix, &relative);
    int directory = root;
    if (root >= 0) {
        *prefix = "";
        relative = absolute + strspn(absolute, "/");
        if (*relative == '\0') relative = ".";
    } else if ((directory = __wasilibc_find_abspath(absolute, prefix, &relative)) < 0) {
        return -1;
    }
    if (*path == '\0') relative = "";
    size_t needed = strlen(relative) + 1;
    if (*size < needed) {
        char *grown = can_grow ? realloc(*buffer, needed) : NULL;
        if (grown == NULL) return refuse(can_grow ? ENOMEM : ERANGE);
        *buffer = grown, *size = needed;
    }
    memcpy(*buffer, relative, needed);
    return PREOPENED + directory;
}

/* A path in the form that the sandbox expects. */
struct location {
    __wasi_fd_t directory;
    const char *path;
    char from_root[PATH_MAX]; /* Empty if unknown. */
};

static result locate(int fd, const char *path, struct location *into) {
    struct open_file *file = file_of(fd);
    if (file == NULL && fd < PREOPENED) return EBADF;
    if (file != NULL && file->pipe != NULL) return ENOTDIR;
    into->directory = file != NULL ? file->real : fd - PREOPENED;
    into->path = path;
    const char *base = file != NULL ? file->path : into->directory == root ? "" : NULL;
    if (base == NULL || !join(into->from_root, base, path)) {
        into->from_root[0] = '\0';
    } else if (strstr(path, "..") != NULL) {
        /* WASI does not let a path leave its directory. */
        into->directory = root;
        into->path = into->from_root;
    }
    return 0;
}

#define LOCATE(name, fd, path)                                                                     \
    struct location name;                                                                          \
    do {                                                                                           \
        result error = locate(fd, path, &name);                                                    \
        if (error != 0) return error;                                                              \
    } while (0)

/* The rest of `text` after `prefix`, or NULL. */
static const char *after(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static const char *const stream_paths[] = {"dev/stdin", "dev/stdout", "dev/stderr"};

/* The descriptor that a path such as dev/stdout or dev/fd/3 names, or -1. */
static int named_descriptor(const char *path) {
    for (int number = 0; number < 3; number++) {
        if (strcmp(path, stream_paths[number]) == 0) return number;
    }
    const char *digits = after(path, "dev/fd/");
    if (digits == NULL) digits = after(path, "proc/self/fd/");
    if (digits == NULL) return -1;
    size_t length = strspn(digits, "0123456789");
    return length > 0 && length < 8 && digits[length] == '\0' ? atoi(digits) : -1;
}

/* Reports a missing file in a kernel file system such as /proc. Returns `error` unchanged. */
static result diagnose(const struct location *at, result error) {
    if (error == ENOENT && (after(at->from_root, "proc/") || after(at->from_root, "sys/"))) {
        static const char reason[] = ": fails with ENOENT, as there is no /proc or /sys";
        char text[PATH_MAX + sizeof reason] = "/";
        strcpy(stpcpy(text + 1, at->from_root), reason);
        STUB(text);
    }
    return error;
}

/* The path by which Linux would reopen a regular file with an independent offset, or NULL if the
 * new descriptor must be a duplicate. */
static const char *path_to_reopen(int fd) {
    struct open_file *file = file_of(fd);
    __wasi_filestat_t opened, named;
    if (__wasi_fd_filestat_get(fd, &opened) != 0) return NULL;
    if (opened.filetype != __WASI_FILETYPE_REGULAR_FILE) return NULL;
    bool is_stdin = opened.ino == 0;
    const char *path = is_stdin ? stream_paths[0] : file->path;
    __wasi_lookupflags_t follow = __WASI_LOOKUPFLAGS_SYMLINK_FOLLOW;
    if (path != NULL && __real___wasi_path_filestat_get(root, follow, path, &named) == 0 &&
        (is_stdin || named.ino == opened.ino)) {
        return path;
    }
    STUB("open: reopening a deleted file via /dev/fd also moves the original's file position");
    lseek(fd, 0, SEEK_SET);
    return NULL;
}

result __wrap___wasi_path_open(int fd, __wasi_lookupflags_t lookup, const char *path,
                               __wasi_oflags_t oflags, __wasi_rights_t rights,
                               __wasi_rights_t inherited, __wasi_fdflags_t flags, int *opened) {
    LOCATE(at, fd, path);
    /* wasi-libc passes these bits of `open`'s flags through. */
    bool close_on_exec = oflags & (O_CLOEXEC >> 12);
    oflags &= ~(O_CLOEXEC >> 12);
    int number = manyhands_free_descriptor(0), named = named_descriptor(at.from_root);
    if (number < 0) return EMFILE;
    if (named >= 0) {
        if (file_of(named) == NULL) return ENOENT;
        at.directory = root;
        at.path = path_to_reopen(named);
        if (at.path == NULL) {
            manyhands_set_descriptor(*opened = number, file_of(named), close_on_exec);
            return 0;
        }
        strcpy(at.from_root, at.path);
    }
    struct open_file *file = calloc(1, sizeof *file + strlen(at.from_root) + 1);
    if (file == NULL) return ENOMEM;
    result error = __real___wasi_path_open(at.directory, lookup, at.path, oflags, rights, inherited,
                                           flags, &file->real);
    if (error != 0) return free(file), diagnose(&at, error);
    if (at.from_root[0] != '\0') file->path = strcpy((char *)(file + 1), at.from_root);
    if (rights & __WASI_RIGHTS_FD_READ) file->access |= R_OK;
    if (rights & __WASI_RIGHTS_FD_WRITE) file->access |= W_OK;
    manyhands_set_descriptor(*opened = number, file, close_on_exec);
    return 0;
}

result __wrap___wasi_path_filestat_get(int fd, __wasi_lookupflags_t lookup, const char *path,
                                       __wasi_filestat_t *status) {
    LOCATE(at, fd, path);
    int named = named_descriptor(at.from_root);
    if (named >= 0) return file_of(named) == NULL ? ENOENT : __wasi_fd_filestat_get(named, status);
    return diagnose(&at, __real___wasi_path_filestat_get(at.directory, lookup, at.path, status));
}

result __wrap___wasi_path_filestat_set_times(int fd, __wasi_lookupflags_t lookup, const char *path,
                                             __wasi_timestamp_t accessed,
                                             __wasi_timestamp_t modified, __wasi_fstflags_t flags) {
    REAL(__wasi_path_filestat_set_times);
    LOCATE(at, fd, path);
    return __real___wasi_path_filestat_set_times(at.directory, lookup, at.path, accessed, modified,
                                                 flags);
}

result __wrap___wasi_path_readlink(int fd, const char *path, uint8_t *buffer, size_t size,
                                   size_t *length) {
    LOCATE(at, fd, path);
    return diagnose(&at, __real___wasi_path_readlink(at.directory, at.path, buffer, size, length));
}

result __wrap___wasi_path_create_directory(int fd, const char *path) {
    REAL(__wasi_path_create_directory);
    LOCATE(at, fd, path);
    return __real___wasi_path_create_directory(at.directory, at.path);
}

result __wrap___wasi_path_remove_directory(int fd, const char *path) {
    REAL(__wasi_path_remove_directory);
    LOCATE(at, fd, path);
    return __real___wasi_path_remove_directory(at.directory, at.path);
}

result __wrap___wasi_path_unlink_file(int fd, const char *path) {
    REAL(__wasi_path_unlink_file);
    LOCATE(at, fd, path);
    return __real___wasi_path_unlink_file(at.directory, at.path);
}

result (*manyhands_read_link)(const char *, char *, size_t *);

static result read_link(const char *path, char *into, size_t *length) {
    return __real___wasi_path_readlink(root, path, (uint8_t *)into, PATH_MAX, length);
}

result __wrap___wasi_path_symlink(const char *target, int fd, const char *path) {
    REAL(__wasi_path_symlink);
    manyhands_read_link = read_link;
    LOCATE(at, fd, path);
    return __real___wasi_path_symlink(target, at.directory, at.path);
}

result __wrap___wasi_path_link(int from_fd, __wasi_lookupflags_t lookup, const char *from_path,
                               int to_fd, const char *to_path) {
    REAL(__wasi_path_link);
    LOCATE(from, from_fd, from_path);
    LOCATE(to, to_fd, to_path);
    return __real___wasi_path_link(from.directory, lookup, from.path, to.directory, to.path);
}

result __wrap___wasi_path_rename(int from_fd, const char *from_path, int to_fd,
                                 const char *to_path) {
    REAL(__wasi_path_rename);
    LOCATE(from, from_fd, from_path);
    LOCATE(to, to_fd, to_path);
    return __real___wasi_path_rename(from.directory, from.path, to.directory, to.path);
}

/* File modes. The sandbox has none, so they are kept here, by inode number. */
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "descriptors.h"
#include "permissions.h"

/* wasi-libc passes every path to these, after it has resolved the working directory. Our system
 * calls for musl do the same. */
int __real___wasilibc_nocwd_fstatat(int, const char *, struct stat *, int);
int __real___wasilibc_nocwd_openat_nomode(int, const char *, int);
int __real___wasilibc_nocwd_mkdirat_nomode(int, const char *);
int __real_fstat(int, struct stat *);
__typeof__(__real___wasilibc_nocwd_fstatat) __wasilibc_nocwd_fstatat;
LOADS_REAL(__wasilibc_nocwd_fstatat);

enum { FILE_MODE = 0644, DIRECTORY_MODE = 0755, IS_RECORDED = 0x8000 };

mode_t manyhands_umask = 022;
mode_t manyhands_requested_mode = NO_MODE;
/* The sandbox numbers inodes consecutively and never reuses a number. */
static uint16_t *modes;
static size_t mode_count;

int manyhands_set_mode(ino_t inode, mode_t mode) {
    /* Streams and devices have no inode number. */
    if (inode == 0) return 0;
    if (inode >= mode_count) {
        size_t count = 2 * inode;
        uint16_t *grown = inode < SIZE_MAX / 4 ? realloc(modes, count * 2) : NULL;
        if (grown == NULL) return refuse(ENOMEM);
        memset(grown + mode_count, 0, (count - mode_count) * sizeof *modes);
        modes = grown, mode_count = count;
    }
    modes[inode] = IS_RECORDED | (mode & 07777);
    return 0;
}

int manyhands_complete_status(struct stat *status) {
    /* There are no sockets: that is the type which our pipes have in WASI. */
    if (S_ISSOCK(status->st_mode)) status->st_mode = S_IFIFO;
    if (status->st_ino < mode_count && (modes[status->st_ino] & IS_RECORDED)) {
        status->st_mode |= modes[status->st_ino] & 07777;
    } else if (S_ISREG(status->st_mode)) {
        status->st_mode |= FILE_MODE;
    } else {
        mode_t type = status->st_mode;
        status->st_mode |= S_ISDIR(type) ? DIRECTORY_MODE : S_ISLNK(type) ? 0777 : 0666;
    }
    status->st_uid = USER_ID;
    status->st_gid = USER_ID;
    status->st_blksize = 4096;
    status->st_blocks = (status->st_size + 4095) / 4096 * 8;
    return 0;
}

#ifdef __wasm32__
OURS int __wrap_fstat(int descriptor, struct stat *status) {
    return __real_fstat(descriptor, status) != 0 ? -1 : manyhands_complete_status(status);
}
#endif

int __wrap___wasilibc_nocwd_fstatat(int at, const char *path, struct stat *status, int flags) {
    if (__real___wasilibc_nocwd_fstatat(at, path, status, flags) != 0) return -1;
    return manyhands_complete_status(status);
}

/* `access` is a combination of R_OK, W_OK and X_OK. */
static bool permits(const struct stat *status, int access) {
    return (status->st_mode >> 6 & access) == (mode_t)access;
}

int __wrap___wasilibc_nocwd_faccessat(int at, const char *path, int access, int flags) {
    struct stat status;
    if (access & ~(R_OK | W_OK | X_OK)) return refuse(EINVAL);
    if (__wrap___wasilibc_nocwd_fstatat(at, path, &status, flags) != 0) return -1;
    return permits(&status, access) ? 0 : refuse(EACCES);
}

static mode_t creation_mode(mode_t fallback) {
    mode_t requested = manyhands_requested_mode;
    return (requested != NO_MODE ? requested : fallback) & ~manyhands_umask;
}

static void set_new_mode(int at, const char *path, mode_t mode) {
    struct stat status;
    if (__real___wasilibc_nocwd_fstatat(at, path, &status, 0) != 0) return;
    manyhands_set_mode(status.st_ino, mode);
}

/* Old programs pass Linux's numbers 0, 1 and 2 for the access mode. */
static int with_access_mode(int flags) {
    if (flags & O_ACCMODE) return flags;
    return (flags & ~3) | (flags & 2 ? O_RDWR : flags & 1 ? O_WRONLY : O_RDONLY);
}

int __wrap___wasilibc_nocwd_openat_nomode(int at, const char *path, int flags) {
    flags = with_access_mode(flags);
    mode_t mode = creation_mode(0666);
    bool is_new = false;
    struct stat status;
    int access = access_of(flags);
    if (mode_count > 0 || (access & W_OK) || (flags & O_CREAT)) {
        int saved = errno;
        is_new = __wrap___wasilibc_nocwd_fstatat(at, path, &status, 0) != 0;
        errno = saved;
        if (!is_new && (~flags & (O_CREAT | O_EXCL))) {
            if (S_ISDIR(status.st_mode) && (access & W_OK)) return refuse(EISDIR);
            if (!permits(&status, access)) return refuse(EACCES);
        }
    }
    int descriptor = __real___wasilibc_nocwd_openat_nomode(at, path, flags);
    if (descriptor >= 0 && is_new && mode != FILE_MODE) set_new_mode(at, path, mode);
    return descriptor;
}

int __wrap___wasilibc_nocwd_mkdirat_nomode(int at, const char *path) {
    if (__real___wasilibc_nocwd_mkdirat_nomode(at, path) != 0) return -1;
    mode_t mode = creation_mode(0777);
    if (mode != DIRECTORY_MODE) set_new_mode(at, path, mode);
    return 0;
}

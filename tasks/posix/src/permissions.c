/* Permissions and owners. The sandbox has neither, so modes are kept here, by inode number. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ours.h"

/* wasi-libc passes every path to these, after it has resolved the working directory. */
int __real___wasilibc_nocwd_fstatat(int, const char *, struct stat *, int);
int __real___wasilibc_nocwd_openat_nomode(int, const char *, int);
int __real___wasilibc_nocwd_mkdirat_nomode(int, const char *);
int __real_fstat(int, struct stat *);
int __real_open(const char *, int, ...);
int __real_openat(int, const char *, int, ...);
int __real_mkdir(const char *, mode_t);
int __real_mkdirat(int, const char *, mode_t);

enum { FILE_MODE = 0644, DIRECTORY_MODE = 0755, IS_RECORDED = 0x8000 };

static mode_t mask = 022;
/* The sandbox numbers inodes consecutively and never reuses a number. */
static uint16_t *modes;
static size_t mode_count;
/* The mode argument of the `open` or `mkdir` in progress, which wasi-libc drops. */
static mode_t requested_mode = 0666;

OURS mode_t umask(mode_t wanted) {
    mode_t previous = mask;
    mask = wanted & 0777;
    return previous;
}

static int record_mode(const struct stat *status, mode_t mode) {
    /* Streams and devices have no inode number. */
    if (status->st_ino == 0) return 0;
    if (status->st_ino >= mode_count) {
        size_t count = 2 * status->st_ino;
        uint16_t *grown = status->st_ino < SIZE_MAX / 4 ? realloc(modes, count * 2) : NULL;
        if (grown == NULL) return refuse(ENOMEM);
        memset(grown + mode_count, 0, (count - mode_count) * sizeof *modes);
        modes = grown, mode_count = count;
    }
    modes[status->st_ino] = IS_RECORDED | (mode & 07777);
    return 0;
}

/* Fills in the fields that WASI lacks. */
static int complete(struct stat *status) {
    if (status->st_ino < mode_count && (modes[status->st_ino] & IS_RECORDED)) {
        status->st_mode |= modes[status->st_ino] & 07777;
    } else if (S_ISREG(status->st_mode)) {
        status->st_mode |= FILE_MODE;
    } else {
        mode_t type = status->st_mode;
        status->st_mode |= S_ISDIR(type) ? DIRECTORY_MODE : S_ISLNK(type) ? 0777 : 0666;
    }
    status->st_uid = getuid();
    status->st_gid = getgid();
    status->st_blksize = 4096;
    status->st_blocks = (status->st_size + 4095) / 4096 * 8;
    return 0;
}

int __wrap_fstat(int descriptor, struct stat *status) {
    return __real_fstat(descriptor, status) != 0 ? -1 : complete(status);
}
int __wrap___wasilibc_nocwd_fstatat(int at, const char *path, struct stat *status, int flags) {
    return __real___wasilibc_nocwd_fstatat(at, path, status, flags) != 0 ? -1 : complete(status);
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
OURS int eaccess(const char *path, int mode) { return access(path, mode); }
OURS int euidaccess(const char *path, int mode) { return access(path, mode); }

/* Old programs pass Linux's numbers 0, 1 and 2 for the access mode. */
static int with_access_mode(int flags) {
    if (flags & O_ACCMODE) return flags;
    return (flags & ~3) | (flags & 2 ? O_RDWR : flags & 1 ? O_WRONLY : O_RDONLY);
}

int __wrap___wasilibc_nocwd_openat_nomode(int at, const char *path, int flags) {
    flags = with_access_mode(flags);
    mode_t mode = requested_mode & ~mask;
    bool is_new = false;
    struct stat status;
    if (mode_count > 0 || (flags & O_WRONLY) || (flags & O_CREAT)) {
        int saved = errno, access = (flags & O_RDONLY ? R_OK : 0) | (flags & O_WRONLY ? W_OK : 0);
        is_new = __wrap___wasilibc_nocwd_fstatat(at, path, &status, 0) != 0;
        errno = saved;
        if (!is_new && (~flags & (O_CREAT | O_EXCL))) {
            if (S_ISDIR(status.st_mode) && (flags & O_WRONLY)) return refuse(EISDIR);
            if (!permits(&status, access)) return refuse(EACCES);
        }
    }
    int descriptor = __real___wasilibc_nocwd_openat_nomode(at, path, flags);
    if (descriptor >= 0 && is_new && mode != FILE_MODE && __real_fstat(descriptor, &status) == 0) {
        record_mode(&status, mode);
    }
    return descriptor;
}

int __wrap___wasilibc_nocwd_mkdirat_nomode(int at, const char *path) {
    if (__real___wasilibc_nocwd_mkdirat_nomode(at, path) != 0) return -1;
    struct stat status;
    mode_t mode = requested_mode & ~mask;
    if (mode != DIRECTORY_MODE && __real___wasilibc_nocwd_fstatat(at, path, &status, 0) == 0) {
        record_mode(&status, mode);
    }
    return 0;
}

/* Evaluates to `result`, once the call that used `requested_mode` has returned. */
static int mode_used(int result) { return requested_mode = 0666, result; }

/* On WebAssembly, the list is a null pointer if the caller has omitted the mode. */
#define REQUEST_MODE(flags)                                                                        \
    do {                                                                                           \
        va_list rest;                                                                              \
        va_start(rest, flags);                                                                     \
        if ((flags & O_CREAT) && rest != NULL) requested_mode = va_arg(rest, mode_t);              \
        va_end(rest);                                                                              \
    } while (0)

int __wrap_open(const char *path, int flags, ...) {
    REQUEST_MODE(flags);
    return mode_used(__real_open(path, flags));
}
int __wrap_openat(int at, const char *path, int flags, ...) {
    REQUEST_MODE(flags);
    return mode_used(__real_openat(at, path, flags));
}
int __wrap_mkdir(const char *path, mode_t mode) {
    requested_mode = mode;
    return mode_used(__real_mkdir(path, mode));
}
int __wrap_mkdirat(int at, const char *path, mode_t mode) {
    requested_mode = mode;
    return mode_used(__real_mkdirat(at, path, mode));
}

OURS int fchmodat(int at, const char *path, mode_t mode, int flags) {
    struct stat status;
    if (fstatat(at, path, &status, flags) != 0) return -1;
    return S_ISLNK(status.st_mode) ? refuse(EOPNOTSUPP) : record_mode(&status, mode);
}
OURS int chmod(const char *path, mode_t mode) { return fchmodat(AT_FDCWD, path, mode, 0); }
OURS int lchmod(const char *path, mode_t mode) {
    return fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW);
}
OURS int fchmod(int descriptor, mode_t mode) {
    struct stat status;
    return fstat(descriptor, &status) != 0 ? -1 : record_mode(&status, mode);
}

/* The only user cannot give a file away. -1 keeps the owner. */
static int change_owner(uid_t user, gid_t group) {
    bool stays = (user == (uid_t)-1 || user == getuid()) && (group == (gid_t)-1 || group == getgid());
    return stays ? 0 : refuse(EPERM);
}
OURS int fchownat(int at, const char *path, uid_t user, gid_t group, int flags) {
    struct stat status;
    return fstatat(at, path, &status, flags) != 0 ? -1 : change_owner(user, group);
}
OURS int chown(const char *path, uid_t user, gid_t group) {
    return fchownat(AT_FDCWD, path, user, group, 0);
}
OURS int lchown(const char *path, uid_t user, gid_t group) {
    return fchownat(AT_FDCWD, path, user, group, AT_SYMLINK_NOFOLLOW);
}
OURS int fchown(int descriptor, uid_t user, gid_t group) {
    struct stat status;
    return fstat(descriptor, &status) != 0 ? -1 : change_owner(user, group);
}

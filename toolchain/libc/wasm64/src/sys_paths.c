/* The system calls that take a path. */
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "clocks.h"
#include "descriptors.h"
#include "folder_names.h"
#include "permissions.h"
#include "system_calls.h"

extern char *__wasilibc_cwd;

/* In `path_calls.c`. */
int __wasilibc_find_relpath_alloc(const char *, const char **, char **, size_t *, int);

/* In `mode_calls.c`. They apply file modes, and call the `__real_` functions below. */
int __wasilibc_nocwd_openat_nomode(int at, const char *path, int flags);
int __wasilibc_nocwd_fstatat(int at, const char *path, struct stat *status, int flags);
int __wasilibc_nocwd_faccessat(int at, const char *path, int access, int flags);
int __wasilibc_nocwd_mkdirat_nomode(int at, const char *path);

/* Makes `path` relative to the directory `at`, if it is absolute or in the working directory. */
static int resolve(int *at, const char **path, char buffer[PATH_MAX], bool creates_file) {
    if (*path == NULL) return refuse(EFAULT);
    if (*at != AT_FDCWD && **path != '/') return 0;
    const char *prefix;
    *at = __wasilibc_find_relpath_alloc(*path, &prefix, &buffer, &(size_t){PATH_MAX}, false);
    if (*at < 0) return -1;
    if (**path != '/') {
        if (creates_file) manyhands_claim_for_file(buffer);
        manyhands_avoid_folder(*at, buffer);
    }
    if (!creates_file) manyhands_find_input(*at, buffer);
    return *path = buffer, 0;
}

#define RESOLVE_AS(at, path, creates_file)                                                         \
    char path##_buffer[PATH_MAX];                                                                  \
    if (resolve(&at, &path, path##_buffer, creates_file) != 0) return -errno
#define RESOLVE(at, path) RESOLVE_AS(at, path, false)

static long negated(int result) { return result < 0 ? -errno : result; }

static __wasi_lookupflags_t follows(bool is_following) {
    return is_following ? __WASI_LOOKUPFLAGS_SYMLINK_FOLLOW : 0;
}

int __real___wasilibc_nocwd_openat_nomode(int at, const char *path, int flags) {
    static const __wasi_rights_t reading = __WASI_RIGHTS_FD_READ | __WASI_RIGHTS_FD_READDIR;
    static const __wasi_rights_t writing = __WASI_RIGHTS_FD_WRITE | __WASI_RIGHTS_FD_DATASYNC |
                                           __WASI_RIGHTS_FD_ALLOCATE |
                                           __WASI_RIGHTS_FD_FILESTAT_SET_SIZE;
    static const __wasi_rights_t all = 2 * __WASI_RIGHTS_POLL_FD_READWRITE - 1;
    int access = access_of(flags), opened;
    __wasi_rights_t rights = all & ~(access & R_OK ? 0 : reading) & ~(access & W_OK ? 0 : writing);
    __wasi_oflags_t oflags = (flags & O_CREAT ? __WASI_OFLAGS_CREAT : 0) |
                             (flags & O_DIRECTORY ? __WASI_OFLAGS_DIRECTORY : 0) |
                             (flags & O_EXCL ? __WASI_OFLAGS_EXCL : 0) |
                             (flags & O_TRUNC ? __WASI_OFLAGS_TRUNC : 0) |
                             (flags & O_CLOEXEC) >> 12;
    __wasi_errno_t error = __wasi_path_open(at, follows(!(flags & O_NOFOLLOW)), path, oflags,
                                            rights, all, fdflags_of(flags), &opened);
    return error != 0 ? refuse(error) : opened;
}

long manyhands_sys_openat(int at, const char *path, int flags, unsigned mode) {
    /* The error of a file system without that feature, so that programs use their fallback. */
    if ((flags & O_TMPFILE) == O_TMPFILE) return -EOPNOTSUPP;
    RESOLVE_AS(at, path, flags & O_CREAT);
    manyhands_requested_mode = mode & 07777;
    return negated(__wasilibc_nocwd_openat_nomode(at, path, flags));
}

static struct timespec to_timespec(__wasi_timestamp_t ns) {
    return (struct timespec){ns / SECOND, ns % SECOND};
}

static mode_t file_type(__wasi_filetype_t type) {
    switch (type) {
    case __WASI_FILETYPE_CHARACTER_DEVICE: return S_IFCHR;
    case __WASI_FILETYPE_DIRECTORY: return S_IFDIR;
    case __WASI_FILETYPE_REGULAR_FILE: return S_IFREG;
    case __WASI_FILETYPE_SYMBOLIC_LINK: return S_IFLNK;
    default: return S_IFIFO;
    }
}

static int convert(__wasi_errno_t error, const __wasi_filestat_t *from, struct stat *to) {
    if (error != 0) return refuse(error);
    *to = (struct stat){.st_dev = from->dev,
                        .st_ino = from->ino,
                        .st_nlink = from->nlink,
                        .st_mode = file_type(from->filetype),
                        .st_size = from->size,
                        .st_atim = to_timespec(from->atim),
                        .st_mtim = to_timespec(from->mtim),
                        .st_ctim = to_timespec(from->ctim)};
    return 0;
}

int __real___wasilibc_nocwd_fstatat(int at, const char *path, struct stat *status, int flags) {
    __wasi_filestat_t found;
    __wasi_lookupflags_t lookup = follows(!(flags & AT_SYMLINK_NOFOLLOW));
    return convert(__wasi_path_filestat_get(at, lookup, path, &found), &found, status);
}

/* On x86-64, the kernel's `struct stat` is the C library's. */
long manyhands_sys_fstat(int fd, void *status) {
    __wasi_filestat_t found;
    if (convert(__wasi_fd_filestat_get(fd, &found), &found, status) != 0) return -errno;
    return manyhands_complete_status(status);
}

long manyhands_sys_fstatat(int at, const char *path, void *status, int flags) {
    if ((flags & AT_EMPTY_PATH) && path != NULL && *path == '\0') {
        if (at != AT_FDCWD) return manyhands_sys_fstat(at, status);
        path = ".";
    }
    RESOLVE(at, path);
    return negated(__wasilibc_nocwd_fstatat(at, path, status, flags));
}

long manyhands_sys_faccessat(int at, const char *path, int access, int flags) {
    RESOLVE(at, path);
    return negated(__wasilibc_nocwd_faccessat(at, path, access, flags));
}

int __real___wasilibc_nocwd_mkdirat_nomode(int at, const char *path) {
    __wasi_errno_t error = __wasi_path_create_directory(at, path);
    return error != 0 ? refuse(error) : 0;
}

long manyhands_sys_mkdirat(int at, const char *path, unsigned mode) {
    RESOLVE(at, path);
    manyhands_set_made(path, true);
    manyhands_requested_mode = mode & 07777;
    return negated(__wasilibc_nocwd_mkdirat_nomode(at, path));
}

long manyhands_sys_unlinkat(int at, const char *path, int flags) {
    RESOLVE(at, path);
    if (flags & AT_REMOVEDIR) return -__wasi_path_remove_directory(at, path);
    return -__wasi_path_unlink_file(at, path);
}

long manyhands_sys_renameat(int from_at, const char *from, int to_at, const char *to) {
    RESOLVE(from_at, from);
    RESOLVE_AS(to_at, to, true);
    return -__wasi_path_rename(from_at, from, to_at, to);
}

long manyhands_sys_linkat(int from_at, const char *from, int to_at, const char *to, int flags) {
    RESOLVE(from_at, from);
    RESOLVE(to_at, to);
    return -__wasi_path_link(from_at, follows(flags & AT_SYMLINK_FOLLOW), from, to_at, to);
}

long manyhands_sys_symlinkat(const char *target, int at, const char *path) {
    RESOLVE(at, path);
    return -__wasi_path_symlink(target, at, path);
}

long manyhands_sys_readlinkat(int at, const char *path, char *into, unsigned long size) {
    RESOLVE(at, path);
    size_t length;
    __wasi_errno_t error = __wasi_path_readlink(at, path, (uint8_t *)into, size, &length);
    return error != 0 ? -error : (long)length;
}

long manyhands_sys_utimensat(int at, const char *path, const void *times, int flags) {
    static const __wasi_fstflags_t given[] = {__WASI_FSTFLAGS_ATIM, __WASI_FSTFLAGS_MTIM};
    static const __wasi_fstflags_t now[] = {__WASI_FSTFLAGS_ATIM_NOW, __WASI_FSTFLAGS_MTIM_NOW};
    __wasi_timestamp_t ns[2] = {0};
    __wasi_fstflags_t changes = 0;
    for (int i = 0; i < 2; i++) {
        const struct timespec *time = times != NULL ? (const struct timespec *)times + i : NULL;
        if (time == NULL || time->tv_nsec == UTIME_NOW) {
            changes |= now[i];
        } else if (time->tv_nsec != UTIME_OMIT) {
            if (time->tv_sec < 0 || time->tv_nsec < 0 || time->tv_nsec >= SECOND) return -EINVAL;
            changes |= given[i];
            ns[i] = (__wasi_timestamp_t)time->tv_sec * SECOND + time->tv_nsec;
        }
    }
    if (path == NULL) return -__wasi_fd_filestat_set_times(at, ns[0], ns[1], changes);
    RESOLVE(at, path);
    __wasi_lookupflags_t lookup = follows(!(flags & AT_SYMLINK_NOFOLLOW));
    return -__wasi_path_filestat_set_times(at, lookup, path, ns[0], ns[1], changes);
}

long manyhands_sys_truncate(const char *path, long size) {
    long fd = manyhands_sys_openat(AT_FDCWD, path, O_WRONLY, 0);
    if (fd < 0) return fd;
    long result = manyhands_sys_ftruncate(fd, size);
    manyhands_sys_close(fd);
    return result;
}

long manyhands_sys_getcwd(char *into, unsigned long size) {
    size_t needed = strlen(__wasilibc_cwd) + 1;
    if (size < needed) return -ERANGE;
    memcpy(into, __wasilibc_cwd, needed);
    return needed;
}

/* File operations that wasi-libc lacks. */
#include <fcntl.h>
#include <ftw.h>
#include <sys/random.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <wasi/api.h>

#include "ours.h"

OURS int mkfifo(const char *path, mode_t mode) {
    STUB("mkfifo: fails with EPERM");
    return refuse(EPERM);
}
OURS int mknod(const char *path, mode_t mode, dev_t device) {
    STUB("mknod: fails with EPERM");
    return refuse(EPERM);
}
OURS int chroot(const char *path) { return refuse(EPERM); }
OURS void sync(void) {}

static int describe_file_system(void) {
    STUB("statvfs, statfs: fail with ENOSYS, as the free space is unknown");
    return refuse(ENOSYS);
}
OURS int statvfs(const char *restrict path, struct statvfs *restrict into) {
    return describe_file_system();
}
OURS int fstatvfs(int descriptor, struct statvfs *into) { return describe_file_system(); }
OURS int statfs(const char *path, struct statfs *into) { return describe_file_system(); }
OURS int fstatfs(int descriptor, struct statfs *into) { return describe_file_system(); }

/* NULL, which means now, stays NULL. */
static struct timespec *to_timespecs(const struct timeval times[2], struct timespec into[2]) {
    if (times == NULL) return NULL;
    for (int index = 0; index < 2; index++) {
        into[index] = (struct timespec){times[index].tv_sec, times[index].tv_usec * 1000};
    }
    return into;
}
OURS int futimes(int descriptor, const struct timeval times[2]) {
    return futimens(descriptor, to_timespecs(times, (struct timespec[2]){0}));
}
OURS int lutimes(const char *path, const struct timeval times[2]) {
    struct timespec converted[2];
    return utimensat(AT_FDCWD, path, to_timespecs(times, converted), AT_SYMLINK_NOFOLLOW);
}

OURS int fallocate(int descriptor, int mode, off_t offset, off_t length) {
    if (offset < 0 || length <= 0) return refuse(EINVAL);
    if (mode == FALLOC_FL_KEEP_SIZE) return fcntl(descriptor, F_GETFD) < 0 ? -1 : 0;
    if (mode != 0) {
        STUB("fallocate: fails with EOPNOTSUPP, as only reserving space is supported");
        return refuse(EOPNOTSUPP);
    }
    int error = posix_fallocate(descriptor, offset, length);
    return error != 0 ? refuse(error) : 0;
}

OURS ssize_t sendfile(int to, int from, off_t *offset, size_t count) {
    char buffer[4096];
    ssize_t total = 0;
    /* Linux's limit for one call. */
    if (count > 0x7ffff000) count = 0x7ffff000;
    while (count > 0) {
        size_t chunk = count < sizeof buffer ? count : sizeof buffer;
        ssize_t loaded = offset ? pread(from, buffer, chunk, *offset) : read(from, buffer, chunk);
        ssize_t sent = loaded > 0 ? write(to, buffer, loaded) : loaded;
        if (offset == NULL && sent < loaded) lseek(from, (sent > 0 ? sent : 0) - loaded, SEEK_CUR);
        if (sent <= 0) return total > 0 ? total : sent;
        if (offset != NULL) *offset += sent;
        total += sent, count -= sent;
    }
    return total;
}

typedef int visitor(const char *, const struct stat *, int);
static visitor *current_visitor;

static int visit(const char *path, const struct stat *status, int type, struct FTW *position) {
    return current_visitor(path, status, type == FTW_SLN ? FTW_NS : type);
}
OURS int ftw(const char *path, visitor *function, int descriptors) {
    visitor *outer = current_visitor;
    current_visitor = function;
    int result = nftw(path, visit, descriptors, 0);
    current_visitor = outer;
    return result;
}

OURS ssize_t getrandom(void *into, size_t length, unsigned flags) {
    __wasi_errno_t error = __wasi_random_get(into, length);
    return error != 0 ? refuse(error) : (ssize_t)length;
}

UNLABELLED(statvfs);
UNLABELLED(fstatvfs);

/* Rights and owners of files, which everybody has, and paths. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#include <unistd.h>

#include "ours.h"

static mode_t mask = 022;

OURS mode_t umask(mode_t wanted) {
    mode_t before = mask;
    mask = wanted & 0777;
    return before;
}

/* Files have no rights here: who may write a file may also read it, and what is there stays so. */
static int is_there(const char *path) { return access(path, F_OK); }
static int is_open(int descriptor) {
    struct stat status;
    return fstat(descriptor, &status);
}
OURS int chmod(const char *path, mode_t mode) {
    (void)mode;
    return is_there(path);
}
OURS int lchmod(const char *path, mode_t mode) { return chmod(path, mode); }
OURS int fchmod(int descriptor, mode_t mode) {
    (void)mode;
    return is_open(descriptor);
}
OURS int fchmodat(int folder, const char *path, mode_t mode, int flags) {
    (void)mode, (void)flags;
    return faccessat(folder, path, F_OK, 0);
}
OURS int chown(const char *path, uid_t user, gid_t group) {
    (void)user, (void)group;
    return is_there(path);
}
OURS int lchown(const char *path, uid_t user, gid_t group) { return chown(path, user, group); }
OURS int fchown(int descriptor, uid_t user, gid_t group) {
    (void)user, (void)group;
    return is_open(descriptor);
}
OURS int fchownat(int folder, const char *path, uid_t user, gid_t group, int flags) {
    (void)user, (void)group, (void)flags;
    return faccessat(folder, path, F_OK, 0);
}
OURS int eaccess(const char *path, int mode) { return access(path, mode); }
OURS int euidaccess(const char *path, int mode) { return access(path, mode); }

OURS int mkfifo(const char *path, mode_t mode) {
    (void)path, (void)mode;
    return refuse(EPERM);
}
OURS int mknod(const char *path, mode_t mode, dev_t device) {
    (void)path, (void)mode, (void)device;
    return refuse(EPERM);
}
OURS int chroot(const char *path) {
    (void)path;
    return refuse(EPERM);
}
OURS void sync(void) {}
OURS int futimes(int descriptor, const struct timeval times[2]) {
    (void)times;
    return is_open(descriptor);
}
OURS int lutimes(const char *path, const struct timeval times[2]) {
    (void)times;
    return is_there(path);
}
OURS int statvfs(const char *restrict path, struct statvfs *restrict into) {
    (void)path, (void)into;
    return refuse(ENOSYS);
}
OURS int fstatvfs(int descriptor, struct statvfs *into) {
    (void)descriptor, (void)into;
    return refuse(ENOSYS);
}

/* Changing the mode and the owner of a file. */
#include "permissions.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ours.h"

OURS mode_t umask(mode_t mask) {
    mode_t previous = manyhands_umask;
    manyhands_umask = mask & 0777;
    return previous;
}

OURS int eaccess(const char *path, int mode) { return access(path, mode); }
OURS int euidaccess(const char *path, int mode) { return access(path, mode); }

OURS int fchmodat(int at, const char *path, mode_t mode, int flags) {
    struct stat status;
    if (fstatat(at, path, &status, flags) != 0) return -1;
    return S_ISLNK(status.st_mode) ? refuse(EOPNOTSUPP) : manyhands_set_mode(status.st_ino, mode);
}
OURS int chmod(const char *path, mode_t mode) { return fchmodat(AT_FDCWD, path, mode, 0); }
OURS int lchmod(const char *path, mode_t mode) {
    return fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW);
}
OURS int fchmod(int descriptor, mode_t mode) {
    struct stat status;
    return fstat(descriptor, &status) != 0 ? -1 : manyhands_set_mode(status.st_ino, mode);
}

UNLABELLED(chmod);
UNLABELLED(fchmod);
UNLABELLED(fchmodat);

/* There is only one user, so the owner cannot change. -1 keeps the owner. */
static int change_owner(uid_t user, gid_t group) {
    if (user != (uid_t)-1 && user != USER_ID) return refuse(EPERM);
    return group != (gid_t)-1 && group != USER_ID ? refuse(EPERM) : 0;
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

/* Stubs for memory shared between processes. The sandbox has only one process. */
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/stat.h>

#include "ours.h"

OURS int shm_open(const char *name, int flags, mode_t mode) {
    STUB("shm_open: fails with ENOSYS");
    return refuse(ENOSYS);
}
OURS int shm_unlink(const char *name) { return refuse(ENOENT); }
OURS int memfd_create(const char *name, unsigned flags) {
    STUB("memfd_create: fails with ENOSYS");
    return refuse(ENOSYS);
}

OURS key_t ftok(const char *path, int project) {
    struct stat status;
    if (stat(path, &status) != 0) return -1;
    return (status.st_ino & 0xffff) | (unsigned)project << 24;
}
OURS int shmget(key_t key, size_t size, int flags) {
    STUB("shmget: fails with ENOSYS");
    return refuse(ENOSYS);
}
/* No identifier is valid. */
OURS void *shmat(int id, const void *address, int flags) { return errno = EINVAL, (void *)-1; }
OURS int shmdt(const void *address) { return refuse(EINVAL); }
OURS int shmctl(int id, int command, struct shmid_ds *status) { return refuse(EINVAL); }

/* The system calls that take a descriptor. */
#include <dirent.h>
#include <string.h>
#include <sys/ioctl.h>

#include "descriptors.h"
#include "system_calls.h"

static long counted(__wasi_errno_t error, const size_t *done) {
    return error != 0 ? -error : (long)*done;
}

long manyhands_sys_readv(int fd, const void *parts, long count) {
    size_t done;
    return count < 0 ? -EINVAL : counted(__wasi_fd_read(fd, parts, count, &done), &done);
}
long manyhands_sys_writev(int fd, const void *parts, long count) {
    size_t done;
    return count < 0 ? -EINVAL : counted(__wasi_fd_write(fd, parts, count, &done), &done);
}
long manyhands_sys_preadv(int fd, const void *parts, long count, long offset) {
    size_t done;
    if (count < 0 || offset < 0) return -EINVAL;
    return counted(__wasi_fd_pread(fd, parts, count, offset, &done), &done);
}
long manyhands_sys_pwritev(int fd, const void *parts, long count, long offset) {
    size_t done;
    if (count < 0 || offset < 0) return -EINVAL;
    return counted(__wasi_fd_pwrite(fd, parts, count, offset, &done), &done);
}

/* -1 unless it is a regular file. */
static long size_of(int fd) {
    __wasi_filestat_t status;
    if (__wasi_fd_filestat_get(fd, &status) != 0) return -1;
    return status.filetype == __WASI_FILETYPE_REGULAR_FILE ? (long)status.size : -1;
}

long manyhands_sys_lseek(int fd, long offset, int whence) {
    struct open_file *file = file_of(fd);
    if (file == NULL) return -EBADF;
    if ((unsigned)whence > SEEK_HOLE) return -EINVAL;
    /* Files have no holes. */
    if (whence > SEEK_END && file->pipe == NULL) {
        if (offset < 0 || offset >= size_of(fd)) return -ENXIO;
        if (whence == SEEK_HOLE) offset = size_of(fd);
        whence = SEEK_SET;
    }
    __wasi_filesize_t position;
    __wasi_errno_t error = __wasi_fd_seek(fd, offset, whence, &position);
    if (error == 0) return position;
    __wasi_filestat_t status;
    if (__wasi_fd_filestat_get(fd, &status) != 0 || status.filetype != __WASI_FILETYPE_DIRECTORY) {
        return -error;
    }
    return file->cookie = (whence == SEEK_CUR ? file->cookie : 0) + offset;
}

long manyhands_sys_close(int fd) { return -__wasi_fd_close(fd); }

long manyhands_sys_dup3(int from, int to, int flags) {
    return manyhands_dup3(from, to, flags) < 0 ? -errno : to;
}

long manyhands_sys_fcntl(int fd, int command, long argument) {
    int result = manyhands_fcntl(fd, command, argument);
    return result < 0 ? -errno : result;
}

static long count_unread(int fd, int *count) {
    struct open_file *file = file_of(fd);
    if (file->pipe != NULL) {
        __wasi_event_t event = {.type = __WASI_EVENTTYPE_FD_READ};
        file->pipe->poll(file, &event);
        return *count = event.fd_readwrite.nbytes, 0;
    }
    long position = manyhands_sys_lseek(fd, 0, SEEK_CUR), size = size_of(fd);
    return position < 0 || size < 0 ? -ENOTTY : (*count = size - position, 0);
}

static long set_blocking(int fd, bool is_blocking) {
    long flags = manyhands_sys_fcntl(fd, F_GETFL, 0) & ~O_NONBLOCK;
    return manyhands_sys_fcntl(fd, F_SETFL, flags | (is_blocking ? 0 : O_NONBLOCK));
}

long manyhands_sys_ioctl(int fd, int request, void *argument) {
    if (file_of(fd) == NULL) return -EBADF;
    if (request == FIONREAD) return count_unread(fd, argument);
    return request == FIONBIO ? set_blocking(fd, *(int *)argument == 0) : -ENOTTY;
}

long manyhands_sys_ftruncate(int fd, long size) {
    return size < 0 ? -EINVAL : -__wasi_fd_filestat_set_size(fd, size);
}
long manyhands_sys_fallocate(int fd, long offset, long length) {
    return offset < 0 || length <= 0 ? -EINVAL : -__wasi_fd_allocate(fd, offset, length);
}
long manyhands_sys_fsync(int fd) { return -__wasi_fd_sync(fd); }

static unsigned char entry_type(__wasi_filetype_t type) {
    switch (type) {
    case __WASI_FILETYPE_CHARACTER_DEVICE: return DT_CHR;
    case __WASI_FILETYPE_DIRECTORY: return DT_DIR;
    case __WASI_FILETYPE_REGULAR_FILE: return DT_REG;
    case __WASI_FILETYPE_SYMBOLIC_LINK: return DT_LNK;
    default: return DT_UNKNOWN;
    }
}

long manyhands_sys_getdents(int fd, char *entries, unsigned long size) {
    struct open_file *file = file_of(fd);
    if (file == NULL) return -EBADF;
    uint8_t listing[2048];
    size_t listed, used = 0;
    __wasi_errno_t error = __wasi_fd_readdir(fd, listing, sizeof listing, file->cookie, &listed);
    if (error != 0) return -error;
    __wasi_dirent_t header;
    for (size_t at = 0; at + sizeof header <= listed; at += header.d_namlen) {
        memcpy(&header, listing + at, sizeof header);
        at += sizeof header;
        size_t length = (offsetof(struct dirent, d_name) + header.d_namlen + 1 + 7) & -8;
        /* The last entry of the listing may be cut off. */
        if (at + header.d_namlen > listed || length > size - used) {
            return used > 0 ? (long)used : -EINVAL;
        }
        struct dirent *entry = (struct dirent *)(entries + used);
        entry->d_ino = header.d_ino;
        entry->d_off = file->cookie = header.d_next;
        entry->d_reclen = length;
        entry->d_type = entry_type(header.d_type);
        *(char *)mempcpy(entry->d_name, listing + at, header.d_namlen) = '\0';
        used += length;
    }
    return used;
}

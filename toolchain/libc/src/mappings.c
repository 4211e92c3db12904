/* `mmap` on the heap. This replaces wasi-libc's emulation, which never writes to the file.
 *
 * A mapping is a copy of the file. A shared one is written back by `msync`, `munmap` and the end of
 * the program, and is kept coherent with `read` and `write`. Protection is not enforced. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "descriptors.h"

enum { PAGE = 4096 };

__typeof__(__wasi_fd_pread) __real___wasi_fd_pread;
__typeof__(__wasi_fd_pwrite) __real___wasi_fd_pwrite;
__typeof__(__wasi_fd_filestat_get) __real___wasi_fd_filestat_get;

/* A run of pages with the same properties. A call that affects part of one splits it. */
struct mapping {
    struct mapping *next;
    uint8_t *start;
    size_t length;
    unsigned *allocation;   /* The heap block, which begins with the number of its mappings. */
    struct open_file *file; /* NULL if anonymous. */
    uint64_t inode, offset;
    bool is_shared, was_writable;
};

static struct mapping *mappings;

/* 0 if it overflows. */
static size_t page_align(size_t length) { return (length + PAGE - 1) & -PAGE; }
static void *failed(int error) { return errno = error, MAP_FAILED; }

static __wasi_filestat_t status_of(const struct open_file *file) {
    __wasi_filestat_t status = {0};
    if (file->pipe != NULL || __real___wasi_fd_filestat_get(file->real, &status) != 0) {
        status.filetype = __WASI_FILETYPE_UNKNOWN;
    }
    return status;
}

/* Copies the bytes from file offset `from` up to `to` that lie in both the mapping and the file. */
static __wasi_errno_t transfer(const struct mapping *it, uint64_t from, uint64_t to, bool stores) {
    if (it->file == NULL || (stores && !(it->is_shared && it->was_writable))) return 0;
    uint64_t size = status_of(it->file).size;
    if (from < it->offset) from = it->offset;
    if (to > it->offset + it->length) to = it->offset + it->length;
    if (to > size) to = size;
    if (from >= to) return 0;
    __wasi_iovec_t part = {it->start + (from - it->offset), to - from};
    size_t done;
    return stores ? __real___wasi_fd_pwrite(it->file->real, (void *)&part, 1, from, &done)
                  : __real___wasi_fd_pread(it->file->real, &part, 1, from, &done);
}

static void store(const struct mapping *it, uint64_t from, uint64_t to) {
    __wasi_errno_t error = transfer(it, from, to, true);
    if (error != 0) manyhands_give_up("cannot save changes to an mmap'ed file: ", strerror(error));
}

static void synchronize(const struct open_file *file, uint64_t from, uint64_t to, bool stores) {
    if (mappings == NULL) return;
    __wasi_filestat_t status = status_of(file);
    if (status.filetype != __WASI_FILETYPE_REGULAR_FILE) return;
    for (struct mapping *it = mappings; it != NULL; it = it->next) {
        if (!it->is_shared || it->file == NULL || it->inode != status.ino) continue;
        if (stores) {
            store(it, from, to);
        } else {
            transfer(it, from, to, false);
        }
    }
}

static void store_all(void) {
    for (struct mapping *it = mappings; it != NULL; it = it->next) store(it, 0, UINT64_MAX);
}

/* The lowest priority runs last, after the program's own exit handlers. */
__attribute__((__destructor__(101))) static void store_at_exit(void) { store_all(); }

static void report_aliases(const struct mapping *self) {
    if (!self->is_shared || self->file == NULL) return;
    for (struct mapping *it = mappings; it != NULL; it = it->next) {
        if (it == self || !it->is_shared || it->file == NULL || it->inode != self->inode) continue;
        if ((it->was_writable || self->was_writable) && it->offset < self->offset + self->length &&
            self->offset < it->offset + it->length) {
            STUB("mmap: shared mappings of the same part of a file do not see each other's writes");
        }
    }
}

static void retain(const struct mapping *it) {
    ++*it->allocation;
    if (it->file != NULL) it->file->references++;
}

static void release(const struct mapping *it) {
    if (it->file != NULL) manyhands_release_file(it->file);
    if (--*it->allocation == 0) free(it->allocation);
}

static struct mapping *mapping_at(const uint8_t *address) {
    struct mapping *it = mappings;
    while (it != NULL && (uintptr_t)address - (uintptr_t)it->start >= it->length) it = it->next;
    return it;
}

static bool split_at(uint8_t *address) {
    struct mapping *head = mapping_at(address);
    if (head == NULL || head->start == address) return true;
    struct mapping *tail = malloc(sizeof *tail);
    if (tail == NULL) return false;
    *tail = *head;
    head->next = tail;
    head->length = address - head->start;
    tail->start = address;
    tail->length -= head->length;
    tail->offset += head->length;
    retain(tail);
    return true;
}

/* Splits mappings so that each lies inside or outside the range. */
static int isolate(uint8_t *start, size_t length) {
    if ((uintptr_t)start % PAGE != 0) return refuse(EINVAL);
    return split_at(start) && split_at(start + page_align(length)) ? 0 : refuse(ENOMEM);
}

static bool is_inside(const struct mapping *it, const uint8_t *start, size_t length) {
    return (uintptr_t)it->start - (uintptr_t)start < length;
}

OURS int munmap(void *start, size_t length) {
    if (page_align(length) == 0) return refuse(EINVAL);
    if (isolate(start, length) != 0) return -1;
    for (struct mapping **link = &mappings, *it; (it = *link) != NULL;) {
        if (!is_inside(it, start, length)) {
            link = &it->next;
            continue;
        }
        store(it, 0, UINT64_MAX);
        *link = it->next;
        release(it);
        free(it);
    }
    return 0;
}

/* Allocates zeroed memory for `request`, at its `start` if set, and fills it from the file. */
static void *add(struct mapping request) {
    static const struct mapping_hooks hooks = {synchronize, store_all, __wasi_fd_tell};
    struct mapping *it = malloc(sizeof *it), *replaced = mapping_at(request.start);
    if (it == NULL) return failed(ENOMEM);
    *it = request;
    if (replaced != NULL) {
        it->allocation = replaced->allocation;
    } else {
        it->allocation = it->length < SIZE_MAX - PAGE ? calloc(1, it->length + PAGE) : NULL;
        if (it->allocation == NULL) return free(it), failed(ENOMEM);
        it->start = (uint8_t *)page_align((uintptr_t)(it->allocation + 1));
    }
    retain(it);
    if (replaced != NULL) {
        if (munmap(it->start, it->length) != 0) return release(it), free(it), MAP_FAILED;
        memset(it->start, 0, it->length);
    }
    if (it->file != NULL) {
        synchronize(it->file, it->offset, it->offset + it->length, true);
        transfer(it, 0, UINT64_MAX, false);
        if (it->is_shared) manyhands_mapping_hooks = &hooks;
    }
    it->next = mappings;
    mappings = it;
    report_aliases(it);
    return it->start;
}

/* Whether the whole range is mapped, within one heap block. */
static bool is_mapped(const uint8_t *start, size_t length) {
    struct mapping *first = mapping_at(start), *it = first;
    while (it != NULL && it->allocation == first->allocation) {
        if ((size_t)(it->start + it->length - start) >= length) return true;
        it = mapping_at(it->start + it->length);
    }
    return false;
}

OURS void *mmap(void *address, size_t length, int protection, int flags, int descriptor,
                off_t offset) {
    if (length == 0 || offset < 0 || offset % PAGE != 0 || (flags & MAP_TYPE) == 0) {
        return failed(EINVAL);
    }
    if (page_align(length) == 0) return failed(ENOMEM);
    struct mapping request = {.length = page_align(length),
                             .offset = offset,
                             .is_shared = flags & MAP_SHARED,
                             .was_writable = protection & PROT_WRITE};
    if (!(flags & MAP_ANONYMOUS)) {
        struct open_file *file = file_of(descriptor);
        if (file == NULL) return failed(EBADF);
        int needed = request.is_shared && request.was_writable ? R_OK | W_OK : R_OK;
        if ((file->access & needed) != needed) return failed(EACCES);
        __wasi_filestat_t status = status_of(file);
        if (status.filetype == __WASI_FILETYPE_REGULAR_FILE) {
            request.file = file, request.inode = status.ino;
        } else if (file->path == NULL || strcmp(file->path, "dev/zero") != 0) {
            return failed(ENODEV);
        }
    }
    if (flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) {
        if ((uintptr_t)address % PAGE != 0) return failed(EINVAL);
        if (!is_mapped(address, request.length)) {
            STUB("mmap: MAP_FIXED fails with ENOMEM outside an existing mapping");
            return failed(ENOMEM);
        }
        if (flags & MAP_FIXED_NOREPLACE) return failed(EEXIST);
        request.start = address;
    }
    return add(request);
}

OURS void *mremap(void *address, size_t length, size_t new_length, int flags, ...) {
    uint8_t *start = address;
    length = page_align(length), new_length = page_align(new_length);
    if ((uintptr_t)start % PAGE != 0 || length == 0 || new_length == 0) return failed(EINVAL);
    if (!is_mapped(start, length)) return failed(EFAULT);
    if (new_length <= length && !(flags & ~MREMAP_MAYMOVE)) {
        bool is_done = new_length == length || munmap(start + new_length, length - new_length) == 0;
        return is_done ? start : MAP_FAILED;
    }
    if (flags != MREMAP_MAYMOVE) {
        STUB("mremap: fails with ENOMEM unless its only flag is MREMAP_MAYMOVE");
        return failed(ENOMEM);
    }
    struct mapping request = *mapping_at(start);
    bool is_shared = request.is_shared;
    request.offset += start - request.start;
    request.start = NULL;
    request.length = new_length;
    /* Private while both exist, so that it is not reported as an alias. */
    request.is_shared = false;
    uint8_t *moved = add(request);
    if (moved == MAP_FAILED) return moved;
    memcpy(moved, start, length);
    munmap(start, length);
    mapping_at(moved)->is_shared = is_shared;
    return moved;
}

OURS int msync(void *address, size_t length, int flags) {
    uint8_t *start = address;
    if ((uintptr_t)start % PAGE != 0) return refuse(EINVAL);
    if (length > 0 && !is_mapped(start, length)) return refuse(ENOMEM);
    for (size_t done = 0; done < length;) {
        struct mapping *it = mapping_at(start + done);
        uint64_t from = it->offset + (start + done - it->start);
        store(it, from, from + page_align(length - done));
        done = it->start + it->length - start;
    }
    return 0;
}

OURS int mprotect(void *start, size_t length, int protection) {
    if ((uintptr_t)start % PAGE != 0) return refuse(EINVAL);
    struct mapping *first = mapping_at(start);
    if (!(protection & PROT_WRITE) || first == NULL || first->file == NULL) return 0;
    if (isolate(start, length) != 0) return -1;
    for (struct mapping *it = mappings; it != NULL; it = it->next) {
        if (!is_inside(it, start, length) || it->file == NULL || !it->is_shared) continue;
        if (it->file->access != (R_OK | W_OK)) return refuse(EACCES);
        it->was_writable = true;
        report_aliases(it);
    }
    return 0;
}

/* Only MADV_DONTNEED is more than a hint: private pages revert to zeros or to the file. */
OURS int madvise(void *address, size_t length, int advice) {
    if ((uintptr_t)address % PAGE != 0) return refuse(EINVAL);
    if (advice != MADV_DONTNEED) return 0;
    length = page_align(length);
    for (uint8_t *page = address; length > 0; page += PAGE, length -= PAGE) {
        if ((uintptr_t)page / 65536 >= __builtin_wasm_memory_size(0)) return refuse(ENOMEM);
        struct mapping *it = mapping_at(page);
        if (it != NULL && it->is_shared) continue;
        memset(page, 0, PAGE);
        if (it == NULL) continue;
        uint64_t from = it->offset + (page - it->start);
        transfer(it, from, from + PAGE, false);
    }
    return 0;
}
OURS int posix_madvise(void *start, size_t length, int advice) { return 0; }

/* Paging is invisible to the program. */
OURS int mlock(const void *start, size_t length) { return 0; }
OURS int munlock(const void *start, size_t length) { return 0; }
OURS int mlockall(int flags) { return 0; }
OURS int munlockall(void) { return 0; }

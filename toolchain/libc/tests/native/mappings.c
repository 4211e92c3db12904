// mmap: alignment, partial unmapping, and the coherence of shared mappings with their file.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../show.h"

enum { PAGE = 4096, WRITABLE = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

static int byte_at(int file, off_t offset) {
    char byte;
    return pread(file, &byte, 1, offset) == 1 ? byte : -1;
}

static void anonymous(void) {
    char *pages = mmap(NULL, 4 * PAGE, PROT_NONE, ANONYMOUS | MAP_NORESERVE, -1, 0);
    SHOW((uintptr_t)pages % PAGE);
    SHOW(mprotect(pages, 4 * PAGE, WRITABLE));
    memset(pages, 7, 4 * PAGE);
    SHOW(munmap(pages, PAGE));
    SHOW(madvise(pages + PAGE, 1, MADV_DONTNEED));
    SHOW(mmap(pages + 3 * PAGE, PAGE, WRITABLE, ANONYMOUS | MAP_FIXED, -1, 0) == pages + 3 * PAGE);
    printf("%d %d %d\n", pages[2 * PAGE - 1], pages[2 * PAGE], pages[3 * PAGE]);
    char *grown = mremap(pages + 2 * PAGE, PAGE, 100 * PAGE, MREMAP_MAYMOVE);
    printf("%d %d\n", grown[PAGE - 1], grown[100 * PAGE - 1]);
    SHOW(mremap(grown, 100 * PAGE, PAGE, 0) == grown);
    FAILS(munmap(grown + 1, PAGE), EINVAL);
    FAILS(mmap(NULL, 0, WRITABLE, ANONYMOUS, -1, 0), EINVAL);
    /* 4.5 GiB in all, which fit only if unmapping in parts frees them. */
    int failures = 0;
    for (int round = 0; round < 72; round++) {
        char *large = mmap(NULL, 64 << 20, WRITABLE, ANONYMOUS, -1, 0);
        failures += munmap(large + PAGE, (64 << 20) - PAGE) != 0 || munmap(large, PAGE) != 0;
    }
    SHOW(failures);
}

static void files(void) {
    int file = open("data", O_RDWR | O_CREAT, 0644), reader = open("data", O_RDONLY);
    SHOW(ftruncate(file, 2 * PAGE + 10));
    char *shared = mmap(NULL, PAGE + 10, WRITABLE, MAP_SHARED, file, PAGE);
    shared[0] = 'a';
    SHOW(byte_at(reader, PAGE));
    shared[2] = 'c';
    SHOW(lseek(file, PAGE + 1, SEEK_SET));
    SHOW(write(file, "b", 1));
    puts(shared);
    close(file);
    char *private = mmap(NULL, 3 * PAGE, WRITABLE, MAP_PRIVATE, reader, 0);
    puts(private + PAGE);
    private[0] = 'p';
    SHOW(private[2 * PAGE + 100]);
    SHOW(msync(shared, PAGE + 10, MS_SYNC));
    shared[PAGE + 9] = 'z';
    SHOW(munmap(shared, PAGE + 10));
    printf("%d %d %d\n", byte_at(reader, 0), byte_at(reader, 2 * PAGE + 9),
           byte_at(reader, 2 * PAGE + 10));
    FAILS(mmap(NULL, PAGE, WRITABLE, MAP_SHARED, reader, 0), EACCES);
    FAILS(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, reader, 1), EINVAL);
    FAILS(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, 99, 0), EBADF);
}

int main(void) {
    anonymous();
    files();
}

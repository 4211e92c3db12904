/* The heap: Doug Lea's allocator, from which glibc's descends. `allocation.c` calls it. */
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>

#include "environment.h"
#include "ours.h"

enum { WASM_PAGE = 65536 };

/* Grows the memory by whole pages. `program_break.c` divides them for the program's `sbrk`. */
void *__real_sbrk(intptr_t increment) {
    size_t pages = increment == 0 ? __builtin_wasm_memory_size(0)
                                  : __builtin_wasm_memory_grow(0, increment / WASM_PAGE);
    return pages == SIZE_MAX ? (errno = ENOMEM, (void *)-1) : (void *)(pages * WASM_PAGE);
}

#define MORECORE __real_sbrk
#define MORECORE_CANNOT_TRIM 1
#define HAVE_MMAP 0
#define LACKS_TIME_H 1
#define NO_MALLINFO 1
#define NO_MALLOC_STATS 1
#define MALLOC_ALIGNMENT ((size_t)16)
#define malloc_getpagesize ((size_t)WASM_PAGE)
#define USE_DL_PREFIX 1
#define DLMALLOC_EXPORT static inline
#define ABORT manyhands_give_up("the heap is corrupt: a write outside a block, or a bad `free`", "")
/* The file comes from wasi-libc, whose changes this turns off. */
#define __wasilibc_unmodified_upstream 1
#include "dlmalloc.inc"

/* Like glibc, notices that the program has written past the end of the last block. */
static void check_top(void) {
    if (gm->top != NULL && chunksize(gm->top) > gm->footprint) ABORT;
}

/* To see whether results depend on the heap, `manyhands check` repeats a run with garbage in new
 * blocks, and with zeros. They also get padding, which changes their order. */
enum heap_fill manyhands_heap_fill;

static void *perturbed_realloc(void *old, size_t size) {
    enum { GARBAGE = 0x5a, FILLED_BYTES_MAX = 64 << 20 };
    static uint32_t state;
    state = state * 1664525 + 1013904223;
    size_t kept = dlmalloc_usable_size(old), padding = (state >> 30) * MALLOC_ALIGNMENT;
    char *block = dlrealloc(old, size > UINT32_MAX ? size : size + padding);
    size_t end = dlmalloc_usable_size(block);
    if (end > FILLED_BYTES_MAX) end = FILLED_BYTES_MAX;
    int fill = manyhands_heap_fill == FILL_GARBAGE ? GARBAGE : 0;
    if (end > kept) memset(block + kept, fill, end - kept);
    return block;
}

/* Like glibc's "tcache", this keeps a few freed blocks of each small size for fast reuse. To the
 * allocator, they are still in use. */
enum { CLASSES = 66, CACHED_MAX = 7 };
struct cached {
    struct cached *next;
    const void *owner; /* Its class, which makes a second `free` cheap to notice. */
};
static struct size_class {
    struct cached *first;
    size_t count;
} classes[CLASSES];

static void *pop(struct size_class *class) {
    struct cached *block = class->first;
    class->first = block->next, class->count--;
    block->owner = NULL;
    return block;
}

static bool push(struct cached *block) {
    mchunkptr chunk = mem2chunk(block);
    if (!is_aligned(block) || !ok_address(gm, chunk) || !cinuse(chunk)) return false;
    if (chunksize(chunk) >= CLASSES * MALLOC_ALIGNMENT || manyhands_heap_fill) return false;
    struct size_class *class = &classes[chunksize(chunk) / MALLOC_ALIGNMENT];
    for (struct cached *it = class->first; block->owner == class && it != NULL; it = it->next) {
        if (it == block) ABORT;
    }
    if (class->count == CACHED_MAX) return false;
    *block = (struct cached){class->first, class};
    class->first = block, class->count++;
    return true;
}

/* Cached blocks may separate large free ones, so a large request releases them first. */
static void before_request(size_t size) {
    check_top();
    for (int i = 0; size >= WASM_PAGE && i < CLASSES; i++) {
        while (classes[i].count > 0) dlfree(pop(&classes[i]));
    }
}

__attribute__((noinline)) static void *uncached_malloc(size_t size) {
    before_request(size);
    return manyhands_heap_fill ? perturbed_realloc(NULL, size) : dlmalloc(size);
}

void *__real_malloc(size_t size) {
    size_t index = size < WASM_PAGE ? request2size(size) / MALLOC_ALIGNMENT : CLASSES;
    bool is_cached = index < CLASSES && classes[index].count > 0;
    return is_cached ? pop(&classes[index]) : uncached_malloc(size);
}

/* New pages are zero already. As on Linux, they take no time or RAM until the program uses them. */
void *__real_calloc(size_t count, size_t size) {
    if (__builtin_mul_overflow(count, size, &size)) return refuse_pointer(ENOMEM);
    before_request(size);
    char *fresh = __real_sbrk(0), *block = dlmalloc(size);
    if (block == NULL || block >= fresh) return block;
    size_t used = fresh - block;
    return memset(block, 0, size < used ? size : used);
}

void *__real_realloc(void *old, size_t size) {
    before_request(size);
    return manyhands_heap_fill ? perturbed_realloc(old, size) : dlrealloc(old, size);
}

OURS void free(void *memory) {
    if (memory != NULL && !push(memory)) dlfree(memory);
}
OURS void *aligned_alloc(size_t alignment, size_t size) {
    return before_request(size), dlmemalign(alignment, size);
}
OURS int posix_memalign(void **into, size_t alignment, size_t size) {
    return before_request(size), dlposix_memalign(into, alignment, size);
}
OURS size_t malloc_usable_size(void *memory) { return dlmalloc_usable_size(memory); }

/* musl's allocations for its own use. */
void *__libc_malloc(size_t size) { return dlmalloc(size); }
void *__libc_calloc(size_t count, size_t size) { return dlcalloc(count, size); }
void *__libc_realloc(void *old, size_t size) { return dlrealloc(old, size); }
void __libc_free(void *memory) { dlfree(memory); }

/* OpenMP worksharing (loops, sections, `single`) and synchronisation. Threads are never preempted,
 * so critical sections and reductions need no lock. */
#include "team.h"

enum { STATIC_CHUNKED = 33, STATIC_CHUNKED_SIMD = 45, SCHEDULE_MODIFIERS = 3 << 29 };

/* The iterations of a loop, counted from 0, that are assigned to one thread. */
struct share {
    uint64_t first, count;
    /* The distance to its next chunk. */
    uint64_t stride;
    bool has_last;
};

/* The same partition as in GCC's and LLVM's runtimes. A chunk of 0 gives each thread one block. */
static struct share share_of(uint64_t total, uint64_t chunk) {
    uint64_t size = (uint64_t)manyhands_omp->team->size, number = (uint64_t)manyhands_omp->number;
    if (chunk == 0 || size == 1) {
        uint64_t base = total / size, extra = total % size;
        uint64_t first = number * base + (number < extra ? number : extra);
        uint64_t count = base + (number < extra);
        return (struct share){first, count, total, count > 0 && first + count == total};
    }
    if (chunk > total) chunk = total;
    if (number * chunk >= total) return (struct share){total, 0, total, false};
    bool has_last = (total - 1) / chunk % size == number;
    return (struct share){number * chunk, chunk, size * chunk, has_last};
}

/* Clang numbers iterations upwards in steps of 1, and has skipped the call if there are none.
 *
 * With a dynamic, guided or ordered schedule, the first thread takes all iterations. */
#define LOOPS(suffix, type, signed_type)                                                           \
    OURS void __kmpc_for_static_init_##suffix(void *location, int32_t thread, int32_t schedule,    \
                                              int32_t *has_last, type *lower, type *upper,         \
                                              signed_type *stride, signed_type step,               \
                                              signed_type chunk) {                                 \
        schedule &= ~SCHEDULE_MODIFIERS;                                                           \
        bool is_chunked = schedule == STATIC_CHUNKED || schedule == STATIC_CHUNKED_SIMD;           \
        uint64_t total = *upper < *lower ? 0 : (uint64_t)*upper - (uint64_t)*lower + 1;            \
        *has_last = 0, *stride = 1;                                                                \
        if (total == 0) return;                                                                    \
        struct share share = share_of(total, !is_chunked ? 0 : chunk < 1 ? 1 : (uint64_t)chunk);   \
        *lower = (type)((uint64_t)*lower + share.first);                                           \
        *upper = (type)((uint64_t)*lower + share.count - 1);                                       \
        *stride = (signed_type)share.stride;                                                       \
        *has_last = share.has_last;                                                                \
    }                                                                                              \
    OURS void __kmpc_dispatch_init_##suffix(void *location, int32_t thread, int32_t schedule,      \
                                            type lower, type upper, signed_type step,              \
                                            signed_type chunk) {                                   \
        struct member *self = manyhands_omp;                                                       \
        self->loop.is_pending = claim() && lower <= upper;                                         \
        self->loop.first = (int64_t)lower, self->loop.last = (int64_t)upper;                       \
        self->loop.stride = step;                                                                  \
    }                                                                                              \
    OURS int __kmpc_dispatch_next_##suffix(void *location, int32_t thread, int32_t *has_last,      \
                                           type *lower, type *upper, signed_type *stride) {        \
        struct member *self = manyhands_omp;                                                       \
        if (!self->loop.is_pending) return 0;                                                      \
        self->loop.is_pending = false;                                                             \
        *lower = (type)self->loop.first, *upper = (type)self->loop.last;                           \
        *stride = (signed_type)self->loop.stride;                                                  \
        *has_last = 1;                                                                             \
        return 1;                                                                                  \
    }                                                                                              \
    OURS void __kmpc_dispatch_fini_##suffix(void *location, int32_t thread) {}

LOOPS(4, int32_t, int32_t)
LOOPS(4u, uint32_t, int32_t)
LOOPS(8, int64_t, int64_t)
LOOPS(8u, uint64_t, int64_t)

OURS int32_t __kmpc_single(void *location, int32_t thread) { return claim(); }
OURS int32_t __kmpc_master(void *location, int32_t thread) { return manyhands_omp->number == 0; }
OURS int32_t __kmpc_masked(void *location, int32_t thread, int32_t filter) {
    return manyhands_omp->number == filter;
}

/* The thread that executed the `single` is the first to arrive, and the last to continue. */
OURS void __kmpc_copyprivate(void *location, int32_t thread, size_t size, void *variables,
                             void (*copy)(void *, void *), int32_t has_executed) {
    struct team *team = manyhands_omp->team;
    if (has_executed) team->broadcast = variables;
    else copy(variables, team->broadcast);
    __kmpc_barrier(location, thread);
}

/* Returning 1 makes the thread update the shared variables itself. Clang emits the barrier. */
OURS int32_t __kmpc_reduce(void *location, int32_t thread, int32_t count, size_t size, void *values,
                           void (*combine)(void *, void *), void *lock) {
    return 1;
}
OURS int32_t __kmpc_reduce_nowait(void *location, int32_t thread, int32_t count, size_t size,
                                  void *values, void (*combine)(void *, void *), void *lock) {
    return 1;
}

OURS void __kmpc_doacross_init(void *location, int32_t thread, int32_t count, void *dimensions) {
    if (manyhands_omp->team->size > 1) manyhands_omp_blocked("a loop with `ordered(n)`");
}

/* Cancellation is off, as it is by default in other runtimes. */
OURS int32_t __kmpc_cancel(void *location, int32_t thread, int32_t kind) { return 0; }
OURS int32_t __kmpc_cancellationpoint(void *location, int32_t thread, int32_t kind) { return 0; }
OURS int32_t __kmpc_cancel_barrier(void *location, int32_t thread) {
    __kmpc_barrier(location, thread);
    return 0;
}

OURS void __kmpc_flush(void *location) {}
OURS void __kmpc_for_static_fini(void *location, int32_t thread) {}
OURS void __kmpc_dispatch_deinit(void *location, int32_t thread) {}
OURS void __kmpc_ordered(void *location, int32_t thread) {}
OURS void __kmpc_end_ordered(void *location, int32_t thread) {}
OURS void __kmpc_end_single(void *location, int32_t thread) {}
OURS void __kmpc_end_master(void *location, int32_t thread) {}
OURS void __kmpc_end_masked(void *location, int32_t thread) {}
OURS void __kmpc_critical(void *location, int32_t thread, void *lock) {}
OURS void __kmpc_critical_with_hint(void *location, int32_t thread, void *lock, uint32_t hint) {}
OURS void __kmpc_end_critical(void *location, int32_t thread, void *lock) {}
OURS void __kmpc_end_reduce(void *location, int32_t thread, void *lock) {}
OURS void __kmpc_end_reduce_nowait(void *location, int32_t thread, void *lock) {}
OURS void __kmpc_doacross_wait(void *location, int32_t thread, void *iteration) {}
OURS void __kmpc_doacross_post(void *location, int32_t thread, void *iteration) {}
OURS void __kmpc_doacross_fini(void *location, int32_t thread) {}

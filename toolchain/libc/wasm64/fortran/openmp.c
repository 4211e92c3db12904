/* The parts of OpenMP that only Fortran uses. */
#include <omp.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "ours.h"

/* Grows an array, and zeroes the new part. */
static void *grow(void *array, size_t old_bytes, size_t bytes) {
    char *grown = realloc(array, bytes ?: 1);
    if (grown == NULL) manyhands_give_up("no memory is left for THREADPRIVATE variables", "");
    memset(grown + old_bytes, 0, bytes - old_bytes);
    return grown;
}

/* The copies of a variable, by thread. The first thread uses the original, so the first entry is
 * free for the initial value. */
struct copies {
    size_t count;
    void *of_thread[];
};

/* The thread's position in the order of first lookups, counted from 1. */
static _Thread_local size_t arrival;

__attribute__((noinline)) static void *find_copy(void *original, size_t bytes,
                                                 struct copies **cache) {
    static size_t threads;
    if (arrival == 0) arrival = ++threads;
    size_t index = arrival - 1, count = *cache != NULL ? (*cache)->count : 0;
    if (index >= count) {
        *cache = grow(*cache, offsetof(struct copies, of_thread[count]),
                      offsetof(struct copies, of_thread[index + 1]));
        (*cache)->count = index + 1;
    }
    void **copies = (*cache)->of_thread;
    if (copies[0] == NULL) copies[0] = memcpy(grow(NULL, 0, bytes), original, bytes);
    if (index == 0) return original;
    if (copies[index] == NULL) copies[index] = memcpy(grow(NULL, 0, bytes), copies[0], bytes);
    return copies[index];
}

/* Returns this thread's copy of a THREADPRIVATE variable. Every access calls this first, so the
 * file is compiled to bitcode. */
void *__kmpc_threadprivate_cached(void *location, int32_t thread, void *original, size_t bytes,
                                  struct copies **cache) {
    if (__builtin_expect(arrival == 1 && *cache != NULL, 1)) return original;
    return find_copy(original, bytes, cache);
}

void __kmpc_fork_call(void *location, int32_t count, void (*region)(), ...);
void __kmpc_push_num_threads(void *location, int32_t thread, int32_t count);

/* A parallel region with an IF clause. Flang passes all shared variables in one structure. */
void __kmpc_fork_call_if(void *location, int32_t count, void (*region)(), int32_t condition,
                         void *shared) {
    if (!condition) __kmpc_push_num_threads(location, 0, 1);
    __kmpc_fork_call(location, count, region, shared);
}

/* The library's routines, for programs that declare them as external instead of using OMP_LIB. */
#define QUERY(name)                                                                                \
    OURS __typeof__(omp_##name()) omp_##name##_(void) { return omp_##name(); }
#define OF_VALUE(name)                                                                             \
    OURS __typeof__(omp_##name(0)) omp_##name##_(int *value) { return omp_##name(*value); }
#define OF_LOCK(name)                                                                              \
    OURS __typeof__(omp_##name(0)) omp_##name##_(int *lock) { return omp_##name(lock); }

QUERY(get_active_level) QUERY(get_dynamic) QUERY(get_level) QUERY(get_max_active_levels)
QUERY(get_max_threads) QUERY(get_nested) QUERY(get_num_procs) QUERY(get_num_threads)
QUERY(get_thread_limit) QUERY(get_thread_num) QUERY(get_wtick) QUERY(get_wtime) QUERY(in_parallel)

OF_VALUE(get_ancestor_thread_num) OF_VALUE(get_team_size) OF_VALUE(set_dynamic)
OF_VALUE(set_max_active_levels) OF_VALUE(set_nested) OF_VALUE(set_num_threads)

OF_LOCK(destroy_lock) OF_LOCK(init_lock) OF_LOCK(set_lock) OF_LOCK(test_lock) OF_LOCK(unset_lock)
OF_LOCK(destroy_nest_lock) OF_LOCK(init_nest_lock) OF_LOCK(set_nest_lock) OF_LOCK(test_nest_lock)
OF_LOCK(unset_nest_lock)

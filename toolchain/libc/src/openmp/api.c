/* The functions of <omp.h> that do not decide the size of a team. */
#include <time.h>

#include "team.h"

OURS int omp_get_num_threads(void) { return manyhands_omp->team->size; }
OURS int omp_get_thread_num(void) { return manyhands_omp->number; }
OURS int omp_get_num_procs(void) { return 1; }
OURS int omp_get_num_devices(void) { return 0; }
OURS int omp_get_cancellation(void) { return 0; }
OURS int omp_in_parallel(void) { return manyhands_omp->team->active_level > 0; }
OURS int omp_get_level(void) { return manyhands_omp->team->level; }
OURS int omp_get_active_level(void) { return manyhands_omp->team->active_level; }

static const struct member *ancestor(int level) {
    const struct member *member = manyhands_omp;
    while (member != NULL && member->team->level != level) member = member->parent;
    return member;
}
OURS int omp_get_ancestor_thread_num(int level) {
    return ancestor(level) != NULL ? ancestor(level)->number : -1;
}
OURS int omp_get_team_size(int level) {
    return ancestor(level) != NULL ? ancestor(level)->team->size : -1;
}

OURS int omp_get_max_active_levels(void) { return 1; }
OURS void omp_set_max_active_levels(int levels) {
    if (levels > 1 && omp_get_max_threads() > 1) {
        STUB("omp_set_nested: nested parallel regions run with only one thread");
    }
}
OURS int omp_get_nested(void) { return 0; }
OURS void omp_set_nested(int enabled) { omp_set_max_active_levels(enabled ? 2 : 1); }

static omp_sched_t schedule = omp_sched_dynamic;
static int schedule_chunk = 1;
OURS void omp_set_schedule(omp_sched_t kind, int chunk) { schedule = kind, schedule_chunk = chunk; }
OURS void omp_get_schedule(omp_sched_t *kind, int *chunk) {
    *kind = schedule, *chunk = schedule_chunk;
}

OURS double omp_get_wtime(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}
OURS double omp_get_wtick(void) { return 1e-9; }

OURS void omp_init_lock(omp_lock_t *lock) { *lock = 0; }
OURS void omp_destroy_lock(omp_lock_t *lock) {}
OURS void omp_unset_lock(omp_lock_t *lock) { *lock = 0; }
OURS int omp_test_lock(omp_lock_t *lock) { return *lock ? 0 : (*lock = 1); }
OURS void omp_set_lock(omp_lock_t *lock) {
    if (!omp_test_lock(lock)) manyhands_omp_blocked("omp_set_lock");
}

/* A nestable lock holds its owner's number above its depth. */
enum { DEPTH_BITS = 16, DEPTH_MASK = (1 << DEPTH_BITS) - 1 };

OURS void omp_init_nest_lock(omp_nest_lock_t *lock) { *lock = 0; }
OURS void omp_destroy_nest_lock(omp_nest_lock_t *lock) {}
OURS void omp_unset_nest_lock(omp_nest_lock_t *lock) {
    if ((--*lock & DEPTH_MASK) == 0) *lock = 0;
}
OURS int omp_test_nest_lock(omp_nest_lock_t *lock) {
    if (*lock == 0) *lock = manyhands_omp->number << DEPTH_BITS;
    return *lock >> DEPTH_BITS == manyhands_omp->number ? ++*lock & DEPTH_MASK : 0;
}
OURS void omp_set_nest_lock(omp_nest_lock_t *lock) {
    if (!omp_test_nest_lock(lock)) manyhands_omp_blocked("omp_set_nest_lock");
}

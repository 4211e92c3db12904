/* Parallel regions and barriers. */
#include "team.h"

#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <strings.h>

#include "../threads/local.h"

enum { ARGUMENTS_MAX = 128, THREADS_MAX = 4096 };

static struct team initial_team = {.size = 1, .started = 1};
static struct member initial = {.team = &initial_team};
struct member *manyhands_omp = &initial;

/* For the thread scheduler. A new thread passes NULL. */
void *manyhands_omp_switch(void *member) {
    struct member *previous = manyhands_omp;
    manyhands_omp = member != NULL ? member : &initial;
    return previous;
}

/* The value of a `num_threads` clause, until its region starts. */
static int clause;

static int from_environment(const char *name, int fallback) {
    const char *text = getenv(name);
    int value = text == NULL ? 0 : atoi(text);
    return value > 0 ? value : fallback;
}

/* Negative until it is first needed or set. */
static int is_dynamic = -1;

OURS void omp_set_dynamic(int enabled) { is_dynamic = enabled != 0; }
OURS int omp_get_dynamic(void) {
    if (is_dynamic < 0) {
        const char *text = getenv("OMP_DYNAMIC");
        is_dynamic = text != NULL && strcasecmp(text, "true") == 0;
    }
    return is_dynamic;
}

OURS int omp_get_thread_limit(void) {
    static int limit;
    return limit != 0 ? limit : (limit = from_environment("OMP_THREAD_LIMIT", INT_MAX));
}

OURS void omp_set_num_threads(int count) { manyhands_omp->num_threads = count > 0 ? count : 1; }
OURS int omp_get_max_threads(void) {
    static int fallback;
    if (fallback == 0) fallback = from_environment("OMP_NUM_THREADS", 1);
    return manyhands_omp->num_threads > 0 ? manyhands_omp->num_threads : fallback;
}

void manyhands_omp_blocked(const char *construct) {
    manyhands_give_up("OpenMP threads that wait for each other are not supported; let "
                      "the program use one thread, or set OMP_THREAD_LIMIT=1. The wait is in ",
                      construct);
}

/* For the thread scheduler, which does not know the other threads of a team. */
void manyhands_omp_report_deadlock(const char *call) {
    if (manyhands_omp->team->active_level > 0) manyhands_omp_blocked(call);
}

/* A call through a pointer must have exactly the arguments of the function, so each count needs
 * its own call. ARGUMENTS_n(i) is n of them from index i, and CALLS_n(i) the cases from i on. */
#define ARGUMENTS_1(i) , arguments[i]
#define ARGUMENTS_2(i) ARGUMENTS_1(i) ARGUMENTS_1(i + 1)
#define ARGUMENTS_4(i) ARGUMENTS_2(i) ARGUMENTS_2(i + 2)
#define ARGUMENTS_8(i) ARGUMENTS_4(i) ARGUMENTS_4(i + 4)
#define ARGUMENTS_16(i) ARGUMENTS_8(i) ARGUMENTS_8(i + 8)
#define ARGUMENTS_32(i) ARGUMENTS_16(i) ARGUMENTS_16(i + 16)
#define ARGUMENTS_64(i) ARGUMENTS_32(i) ARGUMENTS_32(i + 32)
#define CALLS_1(i, ...) case i: team->region(__VA_ARGS__); return;
#define CALLS_2(i, ...) CALLS_1(i, __VA_ARGS__) CALLS_1(i + 1, __VA_ARGS__ ARGUMENTS_1(i))
#define CALLS_4(i, ...) CALLS_2(i, __VA_ARGS__) CALLS_2(i + 2, __VA_ARGS__ ARGUMENTS_2(i))
#define CALLS_8(i, ...) CALLS_4(i, __VA_ARGS__) CALLS_4(i + 4, __VA_ARGS__ ARGUMENTS_4(i))
#define CALLS_16(i, ...) CALLS_8(i, __VA_ARGS__) CALLS_8(i + 8, __VA_ARGS__ ARGUMENTS_8(i))
#define CALLS_32(i, ...) CALLS_16(i, __VA_ARGS__) CALLS_16(i + 16, __VA_ARGS__ ARGUMENTS_16(i))
#define CALLS_64(i, ...) CALLS_32(i, __VA_ARGS__) CALLS_32(i + 32, __VA_ARGS__ ARGUMENTS_32(i))
#define CALLS_128(i, ...) CALLS_64(i, __VA_ARGS__) CALLS_64(i + 64, __VA_ARGS__ ARGUMENTS_64(i))

static void call_region(const struct team *team, int32_t number) {
    void **arguments = team->arguments;
    switch (team->argument_count) { CALLS_128(0, &number, &number) }
}

static struct team team_of(const struct member *parent, int size) {
    return (struct team){.size = size,
                         .level = parent->team->level + 1,
                         .active_level = parent->team->active_level + (size > 1)};
}

/* Runs the team's next thread until it leaves the region. */
static void run_next(struct team *team, struct member *parent) {
    /* `threadprivate` variables keep their values from one region to the next. */
    static void *locals[THREADS_MAX];
    struct member *outer = manyhands_omp;
    struct member self = {team, parent, team->started++, parent->num_threads};
    void *outer_locals = NULL;
    if (self.number > 0) {
        if (locals[self.number] == NULL) locals[self.number] = manyhands_new_locals();
        outer_locals = manyhands_switch_locals(locals[self.number]);
    }
    manyhands_omp = &self;
    call_region(team, self.number);
    manyhands_omp = outer;
    if (self.number > 0) manyhands_switch_locals(outer_locals);
}

/* Whether a region has several barriers and does not depend on the size of its team. `manyhands cc`
 * replaces the body after linking: see `toolchain/passes/src/link/serial/openmp.rs`. */
OURS bool manyhands_omp_is_serial(uint32_t region) { return false; }

void *const manyhands_omp_functions[] = {__kmpc_barrier, omp_get_thread_num, omp_get_num_threads,
                                         manyhands_omp_is_serial};
__asm__(".export_name manyhands_omp_functions, manyhands_omp_functions");

OURS void __kmpc_fork_call(void *location, int32_t count, void (*region)(), ...) {
    if (count >= ARGUMENTS_MAX) {
        manyhands_give_up("an OpenMP parallel region can share at most 127 variables", "");
    }
    void *arguments[count + 1];
    va_list rest;
    va_start(rest, region);
    for (int i = 0; i < count; i++) arguments[i] = va_arg(rest, void *);
    va_end(rest);

    struct member *parent = manyhands_omp;
    int size = clause > 0 ? clause : omp_get_max_threads();
    clause = 0;
    if (size > omp_get_thread_limit()) size = omp_get_thread_limit();
    if (size > THREADS_MAX) manyhands_give_up("more than 4096 OpenMP threads", "");
    if (parent->team->active_level > 0 || omp_get_dynamic()) size = 1;
    if (size > 1 && manyhands_omp_is_serial((uintptr_t)region)) {
        STUB("OpenMP: a parallel region with several barriers runs with only one thread");
        size = 1;
    }
    struct team team = team_of(parent, size);
    team.region = region, team.argument_count = count, team.arguments = arguments;
    while (team.started < team.size) run_next(&team, parent);
}

OURS void __kmpc_push_num_threads(void *location, int32_t thread, int32_t count) { clause = count; }
OURS void __kmpc_push_proc_bind(void *location, int32_t thread, int policy) {}
OURS int32_t __kmpc_global_thread_num(void *location) { return 0; }

/* A region whose `if` clause is false. The compiler calls it between these two. */
struct serialized {
    struct member member;
    struct team team;
};

OURS void __kmpc_serialized_parallel(void *location, int32_t thread) {
    struct serialized *region = malloc(sizeof *region);
    if (region == NULL) manyhands_give_up("no memory is left for an OpenMP parallel region", "");
    struct member *parent = manyhands_omp;
    region->team = team_of(parent, 1);
    region->team.started = 1;
    region->member = (struct member){&region->team, parent, 0, parent->num_threads};
    manyhands_omp = &region->member;
    clause = 0;
}

OURS void __kmpc_end_serialized_parallel(void *location, int32_t thread) {
    struct member *member = manyhands_omp;
    manyhands_omp = member->parent;
    free(member);
}

/* A thread at a barrier runs the next one, so the last thread finds all others waiting. They resume
 * only after it has left the region, which rules out a second barrier. */
OURS void __kmpc_barrier(void *location, int32_t thread) {
    struct team *team = manyhands_omp->team;
    if (team->size == 1) return;
    if (++team->waiting != team->started) manyhands_omp_blocked("a region with several barriers");
    if (team->started < team->size) run_next(team, manyhands_omp->parent);
}

/* A serial runtime for the code that clang generates for OpenMP (LLVM's `__kmpc_` interface).
 *
 * A team has one thread, as on a machine with one CPU, unless the program asks for more. Then its
 * threads run one after the other, each with its own number and `threadprivate` variables. */
#ifndef TEAM_H
#define TEAM_H
#include <omp.h>
#include <stdbool.h>
#include <stdint.h>

#include "../ours.h"

struct team;

/* One thread's state in a parallel region. */
struct member {
    struct team *team;
    struct member *parent;
    int number;
    /* The size of teams that it starts; 0 is the default. */
    int num_threads;
    /* Counts the constructs that only the first thread to arrive executes. */
    uint64_t claims_seen;
    /* The iterations that the thread has claimed but not yet started. */
    struct {
        bool is_pending;
        int64_t first, last, stride;
    } loop;
};

struct team {
    int size, level, active_level;
    /* Threads that have started, and those that wait at the barrier. */
    int started, waiting;
    uint64_t claims;
    void (*region)();
    int argument_count;
    void **arguments;
    /* The variables of a `copyprivate` clause. */
    void *broadcast;
};

extern struct member *manyhands_omp;

/* Whether this thread is the first of its team to reach a `single` or a dynamic loop. */
static inline bool claim(void) {
    struct member *self = manyhands_omp;
    if (++self->claims_seen <= self->team->claims) return false;
    self->team->claims = self->claims_seen;
    return true;
}

/* Ends the program when a thread would have to wait for one that cannot continue. */
_Noreturn void manyhands_omp_blocked(const char *construct);

void __kmpc_barrier(void *location, int32_t thread);
#endif

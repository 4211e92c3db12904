/* Tasks. Each runs where it is created, which satisfies all dependences and waits. */
#include <stdlib.h>
#include <string.h>

#include "team.h"

/* The compiler fills this in, and stores the task's private variables after it. */
struct task {
    void *shared;
    int32_t (*run)(int32_t thread, struct task *);
    int32_t part;
    int32_t (*destroy)(int32_t thread, struct task *);
};

/* The header before each task. Its alignment is enough for any private variable. */
struct header {
    _Alignas(128) int32_t flags;
    size_t task_bytes, shared_bytes;
    /* An untied task submits itself again for each of its parts. */
    bool is_running, is_resubmitted;
};

enum { HAS_DESTRUCTORS = 8 };

static struct header *header_of(struct task *task) { return (struct header *)task - 1; }

OURS struct task *__kmpc_omp_task_alloc(void *location, int32_t thread, int32_t flags,
                                        size_t task_bytes, size_t shared_bytes,
                                        int32_t (*run)(int32_t, struct task *)) {
    size_t padded = (task_bytes + 15) & ~(size_t)15;
    struct header *header =
        aligned_alloc(_Alignof(struct header), sizeof *header + padded + shared_bytes);
    if (header == NULL) manyhands_give_up("no memory is left for an OpenMP task", "");
    *header = (struct header){flags, task_bytes, shared_bytes};
    struct task *task = (struct task *)(header + 1);
    task->shared = (char *)task + padded, task->run = run, task->part = 0;
    return task;
}

static void release(struct task *task) {
    if (header_of(task)->flags & HAS_DESTRUCTORS) task->destroy(0, task);
    free(header_of(task));
}

static void finish(struct task *task) {
    struct header *header = header_of(task);
    while (header->is_resubmitted) {
        header->is_resubmitted = false;
        task->run(0, task);
    }
    release(task);
}

OURS int32_t __kmpc_omp_task(void *location, int32_t thread, struct task *task) {
    struct header *header = header_of(task);
    header->is_resubmitted = true;
    if (header->is_running) return 0;
    header->is_running = true;
    finish(task);
    return 0;
}

OURS int32_t __kmpc_omp_task_with_deps(void *location, int32_t thread, struct task *task,
                                       int32_t count, void *dependences, int32_t other_count,
                                       void *others) {
    return __kmpc_omp_task(location, thread, task);
}

/* A task whose `if` clause is false. The compiler calls it between these two. */
OURS void __kmpc_omp_task_begin_if0(void *location, int32_t thread, struct task *task) {
    header_of(task)->is_running = true;
}
OURS void __kmpc_omp_task_complete_if0(void *location, int32_t thread, struct task *task) {
    finish(task);
}

/* One copy of `pattern`, which has the bounds of the whole loop, runs all iterations. */
OURS void __kmpc_taskloop(void *location, int32_t thread, struct task *pattern, int32_t condition,
                          uint64_t *lower, uint64_t *upper, int64_t step, int32_t has_no_group,
                          int32_t schedule, uint64_t grain,
                          void (*duplicate)(struct task *, struct task *, int32_t is_last)) {
    const struct header *header = header_of(pattern);
    struct task *task = __kmpc_omp_task_alloc(location, thread, header->flags, header->task_bytes,
                                              header->shared_bytes, pattern->run);
    void *shared = memcpy(task->shared, pattern->shared, header->shared_bytes);
    memcpy(task, pattern, header->task_bytes);
    task->shared = shared;
    if (duplicate != NULL) duplicate(task, pattern, 1);
    __kmpc_omp_task(location, thread, task);
    release(pattern);
}

/* A task reduces straight into the shared variable. */
OURS void *__kmpc_taskred_init(int32_t thread, int32_t count, void *items) { return NULL; }
OURS void *__kmpc_taskred_modifier_init(void *location, int32_t thread, int32_t is_worksharing,
                                        int32_t count, void *items) {
    return NULL;
}
OURS void __kmpc_task_reduction_modifier_fini(void *location, int32_t thread, int32_t is_shared) {}
OURS void *__kmpc_task_reduction_get_th_data(int32_t thread, void *group, void *variable) {
    return variable;
}

OURS int32_t __kmpc_omp_taskwait(void *location, int32_t thread) { return 0; }
OURS int32_t __kmpc_omp_taskyield(void *location, int32_t thread, int32_t end) { return 0; }
OURS void __kmpc_taskgroup(void *location, int32_t thread) {}
OURS void __kmpc_end_taskgroup(void *location, int32_t thread) {}
OURS void __kmpc_omp_wait_deps(void *location, int32_t thread, int32_t count, void *dependences,
                               int32_t other_count, void *others) {}
OURS void __kmpc_omp_taskwait_deps_51(void *location, int32_t thread, int32_t count,
                                      void *dependences, int32_t other_count, void *others,
                                      int32_t has_no_wait) {}

/* <sched.h> with CPU affinity. There is one CPU. */
#include_next <sched.h>
#if defined(_GNU_SOURCE) && !defined(CPU_SETSIZE)
#include <sys/types.h>
#ifdef __cplusplus
extern "C" {
#endif
#define CPU_SETSIZE 1024
typedef struct cpu_set_t {
    unsigned bits[CPU_SETSIZE / 32];
} cpu_set_t;

static __inline int manyhands_cpu_count(size_t size, const cpu_set_t *set) {
    int count = 0;
    size_t word;
    for (word = 0; word < size / 4; word++) count += __builtin_popcount(set->bits[word]);
    return count;
}

#define MANYHANDS_CPU_BIT(cpu, size, set, operation)                                               \
    ((size_t)(cpu) / 8 < (size) ? (set)->bits[(cpu) / 32] operation(1u << (cpu) % 32) : 0)
#define CPU_SET_S(cpu, size, set) ((void)MANYHANDS_CPU_BIT(cpu, size, set, |=))
#define CPU_CLR_S(cpu, size, set) ((void)MANYHANDS_CPU_BIT(cpu, size, set, &= ~))
#define CPU_ISSET_S(cpu, size, set) (MANYHANDS_CPU_BIT(cpu, size, set, &) != 0)
#define CPU_ZERO_S(size, set) ((void)__builtin_memset(set, 0, size))
#define CPU_COUNT_S(size, set) manyhands_cpu_count(size, set)
#define CPU_SET(cpu, set) CPU_SET_S(cpu, sizeof(cpu_set_t), set)
#define CPU_CLR(cpu, set) CPU_CLR_S(cpu, sizeof(cpu_set_t), set)
#define CPU_ISSET(cpu, set) CPU_ISSET_S(cpu, sizeof(cpu_set_t), set)
#define CPU_ZERO(set) CPU_ZERO_S(sizeof(cpu_set_t), set)
#define CPU_COUNT(set) CPU_COUNT_S(sizeof(cpu_set_t), set)
#define CPU_ALLOC_SIZE(count) (((size_t)(count) + 63) / 64 * 8)
#define CPU_ALLOC(count) ((cpu_set_t *)__builtin_malloc(CPU_ALLOC_SIZE(count)))
#define CPU_FREE(set) __builtin_free(set)

int sched_getcpu(void);
int sched_getaffinity(pid_t, size_t, cpu_set_t *);
int sched_setaffinity(pid_t, size_t, const cpu_set_t *);
#ifdef __cplusplus
}
#endif
#endif

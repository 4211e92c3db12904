// Clocks, limits and the size of the machine: units and invariants, not values.
#define _GNU_SOURCE
#include <limits.h>
#include <malloc.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <time.h>
#include <unistd.h>

#include "../show.h"

static void clocks(void) {
    struct timespec now;
    for (int clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; clock++) {
        SHOW(clock_gettime(clock, &now) + clock_getres(clock, &now));
    }
    FAILS(clock_gettime(99, &now), EINVAL);
#ifdef CLOCK_SGI_CYCLE
    puts("FFTW would use a clock that does not work");
#endif
    SHOW(CLOCKS_PER_SEC);
    SHOW(sysconf(_SC_CLK_TCK));
    struct tms ticks;
    struct rusage usage;
    times(&ticks);
    getrusage(RUSAGE_THREAD, &usage);
    clock_t used = clock();
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    SHOW(ticks.tms_utime * 10000 <= used && usage.ru_utime.tv_usec <= used);
    SHOW(used <= now.tv_sec * 1000000 + now.tv_nsec / 1000 && now.tv_sec < 1000000);
    printf("%s", ctime(&(time_t){1700000000}));
}

static void limits(void) {
    struct rlimit limit = {0, 0};
    SHOW(setrlimit(RLIMIT_CORE, &limit));
    FAILS(setrlimit(RLIMIT_CORE, &((struct rlimit){1, 0})), EINVAL);
    SHOW(getrlimit(RLIMIT_STACK, &limit) == 0 && limit.rlim_cur >= 1 << 20);
    limit.rlim_cur = 1 << 20;
    SHOW(setrlimit(RLIMIT_STACK, &limit) + getrlimit(RLIMIT_STACK, &limit) + limit.rlim_cur);
    int niceness = nice(1);
    SHOW(niceness == getpriority(PRIO_PROCESS, 0));
    char name[16];
    SHOW(prctl(PR_SET_NAME, "a name of many letters") + prctl(PR_GET_NAME, name));
    puts(name);
}

static void size(void) {
    struct sysinfo machine;
    cpu_set_t cpus;
    SHOW(getpagesize());
    SHOW(sysconf(_SC_PHYS_PAGES) <= LONG_MAX / sysconf(_SC_PAGESIZE));
    SHOW(sysinfo(&machine) == 0 && machine.freeram <= machine.totalram);
    SHOW(sched_getaffinity(0, sizeof cpus, &cpus) == 0 && CPU_COUNT(&cpus) <= get_nprocs_conf());
    SHOW(sched_setaffinity(0, sizeof cpus, &cpus));
    CPU_ZERO(&cpus);
    CPU_SET(40, &cpus);
    CPU_SET(3, &cpus);
    CPU_CLR(3, &cpus);
    SHOW(CPU_COUNT(&cpus) + CPU_ISSET(40, &cpus));
    SHOW((uintptr_t)memalign(64, 10) % 64);
    char *first = sbrk(4096), *second = sbrk(102400);
    SHOW(second - first);
    memset(first, 1, 4096 + 102400);
    char *volatile block = calloc(1, 300000);
    SHOW(block[0] + block[299999] + first[0] + second[102399]);
    SHOW(mallopt(M_MMAP_THRESHOLD, 1 << 20));
}

int main(void) {
    clocks();
    limits();
    size();
}

/* Resource limits, and the reported memory and CPU configuration. */
#include <limits.h>
#include <sched.h>
#include <stdarg.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <time.h>
#include <unistd.h>

#include "descriptors.h"

/* Just under 4 GiB, or as much as fits in a `long`. */
enum { PAGE = 4096, PAGES = (LONG_MAX < UINT_MAX ? LONG_MAX : UINT_MAX) / PAGE };

/* The linker defines these. */
extern char __stack_low[] __attribute__((__weak__)), __stack_high[] __attribute__((__weak__));

OURS int getpagesize(void) { return PAGE; }
OURS int getdtablesize(void) { return DESCRIPTORS_MAX; }
OURS int get_nprocs(void) { return 1; }
OURS int get_nprocs_conf(void) { return 1; }
OURS long get_phys_pages(void) { return PAGES; }
OURS long get_avphys_pages(void) {
    long used = __builtin_wasm_memory_size(0) * (65536 / PAGE);
    return used < PAGES ? PAGES - used : 0;
}
OURS int getloadavg(double averages[], int count) {
    if (count > 3) count = 3;
    for (int index = 0; index < count; index++) averages[index] = 0;
    return count;
}
OURS int sysinfo(struct sysinfo *into) {
    *into = (struct sysinfo){
        .totalram = (long)PAGES * PAGE,
        .freeram = get_avphys_pages() * PAGE,
        .procs = 1,
        .mem_unit = 1};
    return 0;
}

OURS int sethostname(const char *name, size_t length) { return refuse(EPERM); }

OURS long sysconf(int name) {
    switch (name) {
    case _SC_PAGESIZE: return PAGE;
    case _SC_NPROCESSORS_CONF:
    case _SC_NPROCESSORS_ONLN: return 1;
    case _SC_PHYS_PAGES: return PAGES;
    case _SC_AVPHYS_PAGES: return get_avphys_pages();
    case _SC_OPEN_MAX: return DESCRIPTORS_MAX;
    case _SC_CLK_TCK: return 100;
    case _SC_ARG_MAX: return 128 << 10;
    case _SC_LINE_MAX: return 2048;
    case _SC_HOST_NAME_MAX: return 64;
    case _SC_LOGIN_NAME_MAX: return 256;
    case _SC_GETPW_R_SIZE_MAX:
    case _SC_GETGR_R_SIZE_MAX: return 1024;
    case _SC_IOV_MAX: return IOV_MAX;
    case _SC_CHILD_MAX: return 0;
    case _SC_THREAD_STACK_MIN: return 16 << 10;
    case _SC_VERSION:
    case _SC_THREADS:
    case _SC_TIMERS:
    case _SC_MONOTONIC_CLOCK:
    case _SC_MAPPED_FILES: return _POSIX_VERSION;
    /* Typical values: the real caches differ between the machines that compute a unit. */
    case _SC_LEVEL1_DCACHE_LINESIZE: return 64;
    case _SC_LEVEL1_DCACHE_SIZE: return 32 << 10;
    case _SC_LEVEL2_CACHE_SIZE: return 512 << 10;
    case _SC_LEVEL3_CACHE_SIZE: return 8 << 20;
    }
    if (name >= 0) STUB("sysconf: fails with EINVAL, as the requested setting is not supported");
    return refuse(EINVAL);
}

static struct {
    bool is_set;
    struct rlimit value;
} limits[RLIM_NLIMITS];

/* The limit that is in force, whatever the program sets. */
static rlim_t actual_limit(int resource) {
    switch (resource) {
    case RLIMIT_STACK: return __stack_high != NULL ? __stack_high - __stack_low : 8 << 20;
    case RLIMIT_NOFILE: return DESCRIPTORS_MAX;
    case RLIMIT_CORE: return 0;
    default: return RLIM_INFINITY;
    }
}

OURS int getrlimit(int resource, struct rlimit *into) {
    if (resource < 0 || resource >= RLIM_NLIMITS) return refuse(EINVAL);
    rlim_t hard = resource == RLIMIT_NOFILE ? DESCRIPTORS_MAX : RLIM_INFINITY;
    *into = limits[resource].is_set ? limits[resource].value
                                    : (struct rlimit){actual_limit(resource), hard};
    return 0;
}

OURS int setrlimit(int resource, const struct rlimit *request) {
    struct rlimit current;
    if (getrlimit(resource, &current) != 0) return -1;
    if (request->rlim_cur > request->rlim_max) return refuse(EINVAL);
    if (request->rlim_max > current.rlim_max) return refuse(EPERM);
    limits[resource].is_set = true;
    limits[resource].value = *request;
    switch (resource) {
    case RLIMIT_STACK:
        if (request->rlim_cur <= actual_limit(resource)) break;
        STUB("setrlimit: cannot enlarge the stack; link with -Wl,-z,stack-size=BYTES");
        break;
    case RLIMIT_AS:
    case RLIMIT_CPU:
    case RLIMIT_DATA:
    case RLIMIT_FSIZE:
    case RLIMIT_NOFILE:
        if (request->rlim_cur >= actual_limit(resource)) break;
        STUB("setrlimit: the limit is not enforced; set limits in the job file");
    }
    return 0;
}

OURS int sched_getcpu(void) { return 0; }
OURS int sched_getaffinity(pid_t process, size_t size, cpu_set_t *set) {
    if (size < sizeof(long)) return refuse(EINVAL);
    CPU_ZERO_S(size, set);
    CPU_SET_S(0, size, set);
    return 0;
}
OURS int sched_setaffinity(pid_t process, size_t size, const cpu_set_t *set) {
    return CPU_ISSET_S(0, size, set) ? 0 : refuse(EINVAL);
}

OURS int prctl(int option, ...) {
    static char name[16];
    if (option == PR_SET_PDEATHSIG || option == PR_SET_DUMPABLE) return 0;
    if (option != PR_SET_NAME && option != PR_GET_NAME) {
        STUB("prctl: fails with EINVAL");
        return refuse(EINVAL);
    }
    va_list rest;
    va_start(rest, option);
    char *text = va_arg(rest, char *);
    va_end(rest);
    if (option == PR_SET_NAME) {
        strncpy(name, text, sizeof name - 1);
    } else {
        memcpy(text, name, sizeof name);
    }
    return 0;
}

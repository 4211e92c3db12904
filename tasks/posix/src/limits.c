/* What the machine has and a program may use. */
#include <limits.h>
#include <string.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "ours.h"

enum { PAGE = 64 << 10, PAGES_MAX = 65536, STACK = 8 << 20, FILES = 1024 };

OURS int getpagesize(void) { return PAGE; }
OURS int getdtablesize(void) { return FILES; }
OURS int getloadavg(double averages[], int count) {
    (void)averages, (void)count;
    return -1;
}
OURS int gethostname(char *into, size_t room) {
    static const char name[] = "localhost";
    if (room < sizeof name) return refuse(ENAMETOOLONG);
    memcpy(into, name, sizeof name);
    return 0;
}
OURS int sethostname(const char *name, size_t length) {
    (void)name, (void)length;
    return refuse(EPERM);
}

OURS long sysconf(int name) {
    switch (name) {
    case _SC_PAGESIZE: return PAGE;
    case _SC_NPROCESSORS_CONF:
    case _SC_NPROCESSORS_ONLN: return 1;
    case _SC_PHYS_PAGES: return PAGES_MAX;
    case _SC_AVPHYS_PAGES: return PAGES_MAX - (long)__builtin_wasm_memory_size(0);
    case _SC_OPEN_MAX: return FILES;
    case _SC_CLK_TCK: return CLOCKS_PER_SEC;
    case _SC_ARG_MAX: return 128 << 10;
    case _SC_LINE_MAX: return 4096;
    case _SC_HOST_NAME_MAX: return 255;
    case _SC_LOGIN_NAME_MAX: return 256;
    case _SC_GETPW_R_SIZE_MAX:
    case _SC_GETGR_R_SIZE_MAX: return 1024;
    case _SC_IOV_MAX: return IOV_MAX;
    case _SC_CHILD_MAX: return 0;
    case _SC_VERSION: return _POSIX_VERSION;
    case _SC_THREADS: return -1;
    default: return refuse(EINVAL);
    }
}

OURS int getrlimit(int resource, struct rlimit *into) {
    rlim_t most = RLIM_INFINITY;
    switch (resource) {
    case RLIMIT_STACK: most = STACK; break;
    case RLIMIT_NOFILE: most = FILES; break;
    case RLIMIT_AS:
    case RLIMIT_DATA:
    case RLIMIT_RSS: most = (rlim_t)PAGE * PAGES_MAX; break;
    case RLIMIT_CORE:
    case RLIMIT_NPROC: most = 0; break;
    case RLIMIT_CPU:
    case RLIMIT_FSIZE:
    case RLIMIT_MEMLOCK: break;
    default: return refuse(EINVAL);
    }
    into->rlim_cur = into->rlim_max = most;
    return 0;
}
/* A program may forbid itself something: nobody would hold it to that. */
OURS int setrlimit(int resource, const struct rlimit *wanted) {
    struct rlimit given;
    if (getrlimit(resource, &given) != 0) return -1;
    return wanted->rlim_max > given.rlim_max ? refuse(EPERM) : 0;
}

OURS int getrusage(int who, struct rusage *into) {
    memset(into, 0, sizeof *into);
    if (who == RUSAGE_CHILDREN) return 0;
    clock_t used = clock();
    into->ru_utime.tv_sec = used / CLOCKS_PER_SEC;
    into->ru_utime.tv_usec = (suseconds_t)(used % CLOCKS_PER_SEC / (CLOCKS_PER_SEC / 1000000));
    into->ru_maxrss = (long)(__builtin_wasm_memory_size(0) * (PAGE / 1024));
    return 0;
}

OURS void *memalign(size_t alignment, size_t size) {
    void *memory = NULL;
    int error = posix_memalign(&memory, alignment < sizeof(void *) ? sizeof(void *) : alignment, size);
    return error == 0 ? memory : refuse_pointer(error);
}
OURS void *valloc(size_t size) { return memalign(PAGE, size); }

/* Headers and helpers for the one-call test programs in alone.txt. */
#define _GNU_SOURCE
#include <complex.h>
#include <dlfcn.h>
#include <err.h>
#include <errno.h>
#include <error.h>
#include <execinfo.h>
#include <fcntl.h>
#include <fenv.h>
#include <ftw.h>
#include <getopt.h>
#include <grp.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <locale.h>
#include <malloc.h>
#include <math.h>
#include <netdb.h>
#include <omp.h>
#include <pthread.h>
#include <pwd.h>
#include <sched.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ipc.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/wait.h>
#include <syslog.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

/* The linker resolves a `__real_NAME` that it has not loaded to the first import, without an error.
 * This is that import, with a type that makes every such call invalid. */
__attribute__((import_module("wasi_snapshot_preview1"), import_name("path_open"))) int
first_import(int, int, int, int, int, long long, long long, int, int);
static void *volatile kept;

/* Zeroed memory, for arguments of any pointer type. */
static _Alignas(65536) char a[4096], b[4096];
#define A ((void *)a)
#define B ((void *)b)
#define TEXT(text) ((char[64]){text})
/* A `va_list` with one argument. */
#ifdef __wasm64__
#define LIST(value) (void *)(long *[3]){(long[]){value}}
#else
#define LIST(value) (long[]){value}
#endif
#define WORDS(...) ((char *[]){__VA_ARGS__, NULL})

static void *start(void *argument) { return argument; }
static void mark(void) { a[0] = 1; }
static int order(const void *x, const void *y) { return *(const char *)x - *(const char *)y; }
static int order_r(const void *x, const void *y, void *state) { return order(x, y); }
static int visit(const char *path, const struct stat *status, int kind) { return 0; }

#define CALL(...)                                                                                  \
    int main(void) {                                                                               \
        kept = first_import;                                                                       \
        return (__VA_ARGS__) ? 0 : 99;                                                             \
    }

#define LINK(name)                                                                                 \
    void linked(void) __asm__(#name);                                                              \
    CALL(kept = linked)

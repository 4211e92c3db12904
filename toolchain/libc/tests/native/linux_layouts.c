// only: -m64
// flags: -D_GNU_SOURCE
/* The sizes, layouts and constants of x86-64 Linux, which end up in binary files and messages. */
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "../show.h"

#define LAYOUT(type) printf("%s: %zu %zu\n", #type, sizeof(type), _Alignof(type))
#define IS(type, expected) printf("%s: %d\n", #type, __builtin_types_compatible_p(type, expected))

struct record {
    char tag;
    long value;
    void *next;
    size_t length : 40;
};

int main(void) {
    LAYOUT(long), LAYOUT(void *), LAYOUT(void (*)(void)), LAYOUT(long double), LAYOUT(max_align_t);
    LAYOUT(int_fast16_t), LAYOUT(uint_fast32_t), LAYOUT(wchar_t), LAYOUT(struct record);
    LAYOUT(struct stat), LAYOUT(struct dirent), LAYOUT(struct tm), LAYOUT(struct timeval);
    LAYOUT(sigset_t), LAYOUT(pthread_mutex_t), LAYOUT(pthread_cond_t), LAYOUT(struct flock);
    IS(int64_t, long), IS(size_t, unsigned long), IS(off_t, long), IS(off64_t, long);
    IS(time_t, long), IS(intmax_t, long), IS(ssize_t, long), IS(pthread_t, unsigned long);
    SHOW(offsetof(struct stat, st_size)), SHOW(offsetof(struct dirent, d_name));
    SHOW(O_RDONLY), SHOW(O_RDWR | O_CREAT | O_TRUNC | O_APPEND), SHOW(S_IFDIR), SHOW(POLLOUT);
    SHOW(DT_REG), SHOW(SIGUSR1), SHOW(BUFSIZ), SHOW(PATH_MAX), SHOW(CLOCKS_PER_SEC);
    printf("%" PRId64 " %" PRIuFAST32 " %" PRIxPTR "\n", INT64_MIN, UINT_FAST32_MAX, UINTPTR_MAX);

    SHOW((fopen("absent", "r"), errno));
    SHOW((mkdir("folder", 0777), mkdir("folder", 0777), errno));
    SHOW((close(creat("folder/file", 0666)), rmdir("folder"), errno));
    SHOW((open("folder/file/below", O_RDONLY), errno));
    SHOW((close(99), errno));
    SHOW((strtol("9223372036854775808", NULL, 10), errno));
    puts(strerror(2));

    volatile double large = 1e12;
    SHOW(strtol("123456789012", NULL, 10)), SHOW(lround(large)), SHOW(lrint(-large));
}

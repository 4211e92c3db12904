// only: -m64
// log: stub: eventfd2: fails with ENOSYS
// log: stub: semget: fails with ENOSYS
// log: stub: futex: fails with ENOSYS
// log: stub: syscall: fails with ENOSYS
// log: stub: timer_create: fails with ENOSYS
// log: stub: res_query: fails
// log: stub: wordexp: fails
// log: memory: an allocation returned NULL, as it is larger than the 4 GiB
/* System calls that musl has and the sandbox lacks, and a size that must not wrap around. */
#include <errno.h>
#include <resolv.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/sem.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <wordexp.h>

int main(void) {
    void *volatile memory = malloc((1UL << 48) + 16);
    syscall(SYS_futex, &(int){0}, 0, 1, NULL);
    wordexp("~", &(wordexp_t){0}, 0), timer_create(CLOCK_REALTIME, NULL, &(timer_t){0});
    res_query("example.org", 1, 1, (unsigned char[64]){0}, 64);
    int have_failed = eventfd(0, 0) < 0 && semget(1, 1, 0) < 0 && syscall(9999) < 0;
    return !(have_failed && errno == ENOSYS && syscall(SYS_gettid) == getpid() && memory == NULL);
}

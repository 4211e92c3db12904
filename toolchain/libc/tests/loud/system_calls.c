// Calls that cannot behave as on Linux are reported, and the program goes on.
// log: stub: fork:
// log: stub: exec:
// log: stub: system: fails with ENOSYS and does not run `ls`
// log: stub: popen:
// log: stub: posix_spawn:
// log: stub: socket:
// log: stub: getaddrinfo:
// log: stub: dlopen:
// log: stub: backtrace:
// log: stub: /proc/meminfo:
// log: stub: setrlimit: the limit is not enforced
// log: stub: setrlimit: cannot enlarge the stack
// log: stub: localtime
// log: stub: alarm
#define _GNU_SOURCE
#include <assert.h>
#include <dlfcn.h>
#include <errno.h>
#include <execinfo.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static volatile sig_atomic_t alarms;
static void count(int number) { alarms++; }

static int ends[2];
static void notify(int number) { write(ends[1], "", 1); }

int main(int argc, char **argv) {
    assert(fork() == -1 && execv("ls", argv) == -1 && system("ls") == -1);
    assert(popen("ls", "r") == NULL && posix_spawnp(NULL, "ls", NULL, NULL, argv, NULL) != 0);
    struct addrinfo *addresses;
    assert(socket(AF_INET, SOCK_STREAM, 0) == -1);
    assert(getaddrinfo("localhost", NULL, NULL, &addresses) != 0);
    assert(dlopen("libm.so.6", RTLD_NOW) == NULL && dlerror() != NULL && dlerror() == NULL);
    void *frame;
    assert(backtrace(&frame, 1) == 0);
    assert(fopen("/proc/meminfo", "r") == NULL && errno == ENOENT);
    assert(setrlimit(RLIMIT_CPU, &(struct rlimit){10, 10}) == 0);
    assert(setrlimit(RLIMIT_STACK, &(struct rlimit){RLIM_INFINITY, RLIM_INFINITY}) == 0);
    setenv("TZ", "EST5", 1);
    assert(localtime(&(time_t){0})->tm_hour == 0);

    signal(SIGALRM, count);
    assert(alarm(100) == 0 && alarm(30) == 100);
    time_t start = time(NULL);
    assert(pause() == -1 && errno == EINTR && alarms == 1 && alarm(0) == 0);
    assert((time(NULL) - start) / 2 == 15);

    /* A handler can wake a `poll` through a pipe. */
    signal(SIGALRM, notify);
    assert(pipe(ends) == 0 && alarm(5) == 0);
    assert(poll(&(struct pollfd){ends[0], POLLIN}, 1, -1) == 1);
}

// Uses resources and tries system calls, for the tests of native jobs.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

static void *wait_for_ever(void *unused) {
    for (;;) pause();
    return unused;
}

// Computes for this many milliseconds of CPU time.
static void spin(long ms) {
    clock_t end = clock() + ms * (CLOCKS_PER_SEC / 1000);
    while (clock() < end) {
        for (volatile int i = 0; i < 100000; i++) {}
    }
}

static void fill(long mib) {
    char *volatile memory = malloc(mib << 20);
    memset(memory, 1, mib << 20);
}

static void report(const char *name, long result) {
    printf("%s: %s\n", name, result < 0 ? strerror(errno) : "ok");
}

static void try_sockets(long port, const char *path, const char *abstract) {
    struct sockaddr_in tcp = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
    report("tcp", connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&tcp, sizeof tcp));
    struct sockaddr_un named = {AF_UNIX, ""}, hidden = {AF_UNIX, ""};
    strncpy(named.sun_path, path, sizeof named.sun_path - 1);
    report("path", connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&named, sizeof named));
    strncpy(hidden.sun_path + 1, abstract, sizeof hidden.sun_path - 2);
    socklen_t length = offsetof(struct sockaddr_un, sun_path) + 1 + strlen(abstract);
    report("abstract", connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&hidden, length));
}

static void try_calls(void) {
    report("unshare", unshare(CLONE_NEWUSER));
    report("ptrace", syscall(SYS_ptrace, 0, 0, 0, 0));
    report("keyctl", syscall(SYS_keyctl, 0, -3, 0));
    report("io_uring", syscall(SYS_io_uring_setup, 0, NULL));
    report("packet", socket(AF_PACKET, SOCK_RAW, 0));
}

// Reads a whole file through a mapping.
static void map(const char *path) {
    struct stat status;
    int file = open(path, O_RDONLY);
    fstat(file, &status);
    volatile char *bytes = mmap(NULL, status.st_size, PROT_READ, MAP_SHARED, file, 0);
    for (off_t at = 0; at < status.st_size; at += 4096) bytes[at];
}

static void start_threads(long count) {
    pthread_attr_t small;
    pthread_attr_init(&small);
    pthread_attr_setstacksize(&small, 1 << 17);
    for (pthread_t thread; count > 0; count--) pthread_create(&thread, &small, wait_for_ever, NULL);
}

// Each argument is a step, and may take the ones after it as operands.
int main(int count, char **words) {
    for (int at = 1; at < count; at++) {
        const char *step = words[at];
        if (!strcmp(step, "wait")) wait_for_ever(NULL);
        else if (!strcmp(step, "spin")) spin(atol(words[++at]));
        else if (!strcmp(step, "fill")) fill(atol(words[++at]));
        else if (!strcmp(step, "map")) map(words[++at]);
        else if (!strcmp(step, "threads")) start_threads(atol(words[++at]));
        else if (!strcmp(step, "calls")) try_calls();
        else if (!strcmp(step, "fork")) fork();
        else if (!strcmp(step, "sockets")) {
            try_sockets(atol(words[at + 1]), words[at + 2], words[at + 3]);
            at += 3;
        } else if (!strcmp(step, "memfd")) {
            fallocate(memfd_create("held", 0), 0, 0, atol(words[++at]) << 20);
        } else if (!strcmp(step, "files")) {
            char name[32];
            close(creat("0", 0600));
            // Links are faster than files, and a file may have 65,000 of them.
            for (long n = 1, total = atol(words[++at]); n < total; n++) {
                char first[32];
                snprintf(first, sizeof first, "%ld", n - n % 50000);
                snprintf(name, sizeof name, "%ld", n);
                if (link(first, name)) close(creat(name, 0600));
            }
        } else if (!strcmp(step, "cpus")) {
            cpu_set_t set;
            sched_getaffinity(0, sizeof set, &set);
            printf("%d %ld\n", CPU_COUNT(&set), sysconf(_SC_NPROCESSORS_ONLN));
        } else return 2;
    }
    return 0;
}

// only: -m64
// flags: -D_GNU_SOURCE -pthread -w
/* Headers, functions and habits of glibc that musl lacks. */
#include <fcntl.h>
#include <ftw.h>
#include <linux/limits.h>
#include <locale.h>
#include <math.h>
#include <mcheck.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#include "../show.h"

static int stop(const char *path, const struct stat *status, int type) { return 1; }

static void threads(void) {
    char name[32];
    sprintf(name, "/manyhands-test-%d", getpid());
    sem_t *semaphore = sem_open(name, O_CREAT, 0600, 1);
    SHOW(sem_open(name, 0) == semaphore);
    FAILS(sem_open(name, O_CREAT | O_EXCL, 0600, 1) == SEM_FAILED ? -1 : 0, EEXIST);
    SHOW(sem_unlink(name)), FAILS(sem_unlink(name), ENOENT);
    struct timespec past = {0, 1};
    SHOW(sem_clockwait(semaphore, CLOCK_MONOTONIC, &past));
    FAILS(sem_clockwait(semaphore, CLOCK_MONOTONIC, &past), ETIMEDOUT);
    int policy;
    struct sched_param parameters;
    SHOW(pthread_getschedparam(pthread_self(), &policy, &parameters) + policy);
    SHOW(pthread_setschedparam(pthread_self(), policy, &parameters));
}

int main(void) {
    mtrace();
    SLIST_HEAD(, item) list = SLIST_HEAD_INITIALIZER(list);
    struct item { SLIST_ENTRY(item) link; } item;
    SLIST_INSERT_HEAD(&list, &item, link);
    SHOW(SLIST_FIRST(&list) == &item && sizeof(FILE) > 0 && __GNUC_PREREQ(4, 0));
    SHOW(reallocarray(NULL, 3, 4) != NULL), SHOW(reallocarray(NULL, 1L << 40, 1L << 40));
    SHOW(strtoq("-5", NULL, 0) + strtoul_l("0x10", NULL, 0, newlocale(LC_ALL_MASK, "C", 0)));
    SHOW((isnan)(NAN) != 0), SHOW((isinf)(-INFINITY));
    SHOW(timelocal(&(struct tm){.tm_year = 100, .tm_mday = 1}));
    SHOW(getwd((char[PATH_MAX]){0})[0]), SHOW(arc4random_uniform(1) + (arc4random_uniform(9) < 9));
    SHOW(sigblock(1 << (SIGUSR1 - 1)) >> (SIGUSR1 - 1) & 1);
    SHOW(sigsetmask(0) >> (SIGUSR1 - 1) & 1);
    puts(strerror(-7)), puts(strerror(1234));
    int unused = dup(1);
    SHOW(close(unused) + ftw(".", stop, 4)), SHOW(dup(1) == unused);
    SHOW(lseek(open(".", O_RDONLY), 0, SEEK_SET));
    char words[] = " a b", *rest;
    puts(strtok_r(words, " ", &rest)), puts(strtok_r(NULL, " ", &rest)), SHOW(rest - words);
    lcong48((unsigned short[7]){1, 2, 3, 4, 5, 6, 7}), srand48(1), SHOW(lrand48());
    threads();

    FILE *original = stdout;
    stdout = fopen("redirected", "w"), printf("%d ", 1), puts("two"), fclose(stdout);
    stdout = original, stdin = fopen("redirected", "r");
    char line[16];
    SHOW(scanf("%15[^\n]", line)), puts(line);
}

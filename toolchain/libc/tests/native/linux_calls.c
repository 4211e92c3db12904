// only: -m64
// flags: -D_GNU_SOURCE -pthread
/* Details of Linux's system calls. */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../show.h"

static void *thread_id(void *unused) { return (void *)syscall(SYS_gettid); }

int main(void) {
    int file = open("file", O_RDWR | O_CREAT, 0644), ends[2], count;
    SHOW(write(file, "abcdef", 6) + lseek(file, 2, SEEK_SET));
    SHOW((ioctl(file, FIONREAD, &count), count));
    SHOW(lseek(file, 1, SEEK_DATA)), SHOW(lseek(file, 1, SEEK_HOLE));
    FAILS(lseek(file, 6, SEEK_DATA), ENXIO);
    SHOW(fcntl(file, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK}));
    struct stat status;
    SHOW(fstatat(AT_FDCWD, "", &status, AT_EMPTY_PATH) == 0 && S_ISDIR(status.st_mode));

    SHOW(pipe(ends) + write(ends[1], "abc", 3));
    SHOW((ioctl(ends[0], FIONREAD, &count), count));
    SHOW((ioctl(ends[0], FIONBIO, &(int){1}), fcntl(ends[0], F_GETFL) & O_NONBLOCK));
    struct pollfd requests[] = {{99, 0}, {ends[0], 0}, {file, 0}};
    SHOW(poll(requests, 3, 0) + close(ends[1]));
    SHOW(poll(requests, 3, 0)), SHOW(requests[0].revents), SHOW(requests[1].revents);
    struct timeval timeout = {0, 2000};
    SHOW((select(0, NULL, NULL, NULL, &timeout), timeout.tv_usec));

    pthread_t thread;
    void *id;
    pthread_create(&thread, NULL, thread_id, NULL), pthread_join(thread, &id);
    SHOW((long)id != gettid() && gettid() == getpid());
    SHOW(sched_get_priority_max(SCHED_FIFO) + sched_get_priority_min(SCHED_RR));
    SHOW(sched_get_priority_max(SCHED_OTHER) + clock_gettime(CLOCK_TAI, &(struct timespec){0}));
}

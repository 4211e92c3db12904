// Duplicates, redirection of the standard streams, and pipes.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/select.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../show.h"

static void show_file(const char *path) {
    char text[200] = "";
    FILE *file = fopen(path, "r");
    size_t length = fread(text, 1, sizeof text - 1, file);
    printf("%s has %zu bytes: %s\n", path, length, text);
    fclose(file);
}

static void duplicates(void) {
    int file = open("data", O_RDWR | O_CREAT | O_CLOEXEC, 0644), copy = dup(file);
    printf("%d %d\n", file, copy);
    SHOW(write(file, "abc", 3) + write(copy, "def", 3));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(fcntl(file, F_GETFD));
    SHOW(fcntl(copy, F_GETFD));
    SHOW(fcntl(file, F_DUPFD_CLOEXEC, 100));
    SHOW(fcntl(100, F_GETFD));
    SHOW(dup2(file, 900));
    SHOW(dup3(file, 5, O_CLOEXEC) + fcntl(5, F_GETFD));
    SHOW(fcntl(copy, F_SETFL, O_APPEND));
    SHOW((fcntl(900, F_GETFL) & (O_APPEND | O_ACCMODE)) == (O_APPEND | O_RDWR));
    FAILS(dup(77), EBADF);
    FAILS(dup2(file, -1), EBADF);
    FAILS(dup3(file, file, 0), EINVAL);
    for (int number = 3; number < 900; number++) close(number);
    SHOW(write(900, "ghi", 3));
    SHOW(close(900));
    FAILS(close(900), EBADF);
    show_file("data");
    file = open("data", O_RDONLY);
    SHOW(fdopen(file, "w") == NULL && errno == EINVAL);
    SHOW(fdopen(55, "r") == NULL && errno == EBADF);
    close(file);
}

static void redirections(void) {
    fflush(stdout);
    int out = dup(1), err = dup(2);
    close(1);
    int file = open("both", O_WRONLY | O_CREAT, 0644);
    dup2(1, 2);
    fprintf(stderr, "error,");
    printf("descriptor %d,", file);
    fflush(stdout);
    FILE *named = fopen("/dev/stderr", "a");
    fputs("by name", named);
    fclose(named);
    if (freopen("reopened", "w", stdout) != NULL) printf("descriptor %d", fileno(stdout));
    fflush(stdout);
    dup2(out, 1), dup2(err, 2), close(err);
    show_file("both");
    show_file("reopened");
    fflush(stdout);
    FILE *copy = fdopen(out, "w");
    fputs("through a copy\n", copy);
    fclose(copy);
    named = fopen("/dev/fd/1", "w");
    fputs("through /dev/fd\n", named);
    fclose(named);
    SHOW(freopen("data", "r", stdin) == stdin);
    SHOW(getchar());
    show_file("/dev/stdin");
    show_file("/proc/self/fd/0");
    FAILS(open("/dev/fd/40", O_RDONLY), ENOENT);
}

static void pipes(void) {
    static char text[100000];
    int ends[2];
    struct stat status;
    SHOW(pipe(ends));
    struct pollfd polled[] = {{ends[0], POLLIN}, {ends[1], POLLOUT}};
    SHOW(poll(polled, 1, 0) + poll(polled, 1, 3));
    SHOW(write(ends[1], "hello", 5));
    SHOW(poll(polled, 2, -1));
    fd_set readable;
    FD_ZERO(&readable);
    FD_SET(ends[0], &readable);
    SHOW(select(ends[0] + 1, &readable, NULL, NULL, NULL));
    SHOW(fstat(ends[0], &status) == 0 && S_ISFIFO(status.st_mode));
    FAILS(lseek(ends[0], 0, SEEK_SET), ESPIPE);
    FAILS(write(ends[0], "x", 1), EBADF);
    close(ends[1]);
    SHOW(read(ends[0], text, sizeof text));
    SHOW(read(ends[0], text, sizeof text));
    puts(text);
    SHOW(pipe2(ends, O_NONBLOCK));
    FAILS(read(ends[0], text, 1), EAGAIN);
    SHOW(write(ends[1], text, sizeof text));
    FAILS(write(ends[1], text, 1), EAGAIN);
    signal(SIGPIPE, SIG_IGN);
    close(ends[0]);
    FAILS(write(ends[1], "x", 1), EPIPE);
}

int main(void) {
    closefrom(3);
    duplicates();
    redirections();
    pipes();
}

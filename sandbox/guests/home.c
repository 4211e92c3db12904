// A typical Linux program: it uses a working folder, environment variables, devices and links.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static void must(int holds, const char *what) {
    if (!holds) {
        perror(what);
        exit(1);
    }
}

static void environment(void) {
    const char *names[] = {"HOME", "TMPDIR", "LANG", "TZ", "RUN"};
    for (int i = 0; i < 5; i++)
        printf("%s=%s\n", names[i], getenv(names[i]) ? getenv(names[i]) : "(none)");
}

// Modifies an input in the working folder, and writes new files there.
static void files(void) {
    FILE *in = fopen("input.txt", "r+");
    must(in != NULL, "input.txt");
    int number = 0;
    must(fscanf(in, "%d", &number) == 1, "a number");
    rewind(in);
    fprintf(in, "%d", number + 1);
    fclose(in);
    FILE *kept = fopen("/in/input.txt", "r");
    int before = 0;
    must(kept && fscanf(kept, "%d", &before) == 1, "/in/input.txt");
    printf("%d, and as it came %d\n", number + 1, before);
    must(mkdir("plots", 0777) == 0, "plots");
    FILE *out = fopen("plots/a.txt", "w");
    must(out != NULL, "plots/a.txt");
    fputs("plot\n", out);
    fclose(out);
    out = fopen("scratch.txt", "w");
    fputs("nobody wants this\n", out);
    fclose(out);
}

static void links(void) {
    char target[64] = "";
    must(symlink("plots/a.txt", "latest") == 0, "symlink");
    must(readlink("latest", target, sizeof target) == 11, "readlink");
    must(readlink("input.txt", target + 32, 8) < 0 && errno == EINVAL, "readlink of a file");
    must(link("plots/a.txt", "plots/b.txt") == 0, "link");
    struct stat one, other;
    must(stat("latest", &one) == 0 && stat("plots/b.txt", &other) == 0, "stat");
    printf("%s is %s, with %d names\n", target,
           one.st_ino == other.st_ino ? "the same" : "another", (int)one.st_nlink);
    must(lstat("latest", &other) == 0 && S_ISLNK(other.st_mode), "lstat");
    struct timespec times[2] = {{.tv_sec = 5}, {.tv_sec = 7}};
    must(utimensat(AT_FDCWD, "plots/a.txt", times, 0) == 0 && stat("plots/a.txt", &one) == 0,
         "utimensat");
    printf("changed at %d\n", (int)one.st_mtim.tv_sec);
    must(symlink("loop", "loop") == 0 && open("loop", O_RDONLY) < 0 && errno == ELOOP, "loop");
}

static void devices(void) {
    unsigned char bytes[4] = {9, 9, 9, 9};
    FILE *device = fopen("/dev/zero", "r");
    must(device && fread(bytes, 1, 4, device) == 4 && !bytes[0] && !bytes[3], "/dev/zero");
    fclose(device);
    device = fopen("/dev/null", "w");
    must(device && fputs("gone", device) >= 0 && fclose(device) == 0, "/dev/null");
    device = fopen("/dev/urandom", "r");
    must(device && fread(bytes, 1, 4, device) == 4, "/dev/urandom");
    fclose(device);
    device = fopen("/dev/stdout", "w");
    must(device && fprintf(device, "random %02x%02x%02x%02x\n",
                           bytes[0], bytes[1], bytes[2], bytes[3]) > 0, "/dev/stdout");
    fflush(stdout);
    fclose(device);
    struct pollfd waits = {.fd = 0, .events = POLLIN};
    must(poll(&waits, 1, 1000) == 1 && waits.revents == POLLIN, "poll");
}

static void many(void) {
    char name[32];
    for (int i = 0; i < 6000; i++) {
        snprintf(name, sizeof name, "/tmp/%d", i);
        must(close(open(name, O_CREAT | O_WRONLY, 0600)) == 0, name);
    }
    int entries = 0;
    DIR *folder = opendir("/tmp");
    must(folder != NULL, "/tmp");
    while (readdir(folder)) entries++;
    closedir(folder);
    printf("%d files\n", entries - 2);
}

int main(void) {
    environment();
    files();
    links();
    fflush(stdout);
    devices();
    many();
    printf("year %d\n", 1970 + (int)(time(NULL) / 31556952));
    return 0;
}

// Paths, permissions, links, times, temporary files and the errors of ordinary failures.
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <unistd.h>

#include "../show.h"

static char top[PATH_MAX];

static struct stat status_of(const char *path) {
    struct stat status = {0};
    stat(path, &status);
    return status;
}

static void show_real(const char *path) {
    char *real = realpath(path, NULL);
    printf("%s is %s\n", path, real != NULL ? real + strlen(top) : "missing");
}

static void permissions(void) {
    umask(022);
    fclose(fopen("plain", "w"));
    close(open("tool", O_CREAT | O_WRONLY, 0777));
    close(open("tool", O_CREAT | O_WRONLY, 0600));
    mkdir("private", 0700);
    char name[] = "temp" "XX" "XX" "XX";
    close(mkstemp(name));
    umask(077);
    fclose(fopen("masked", "w"));
    umask(022);
    const char *paths[] = {"plain", "tool", "private", name, "masked"};
    for (int index = 0; index < 5; index++) printf("%o\n", status_of(paths[index]).st_mode);
    SHOW(status_of("plain").st_uid == getuid() && status_of("plain").st_blksize > 0);
    FAILS(access("plain", X_OK), EACCES);
    SHOW(access("tool", R_OK | W_OK | X_OK) + access("private", W_OK | X_OK));
    SHOW(chmod("tool", 0444));
    SHOW(status_of("tool").st_mode);
    /* Permissions do not apply to root. */
    SHOW(getuid() == 0 || (open("tool", O_WRONLY) == -1 && errno == EACCES));
    SHOW(chown("tool", -1, getgid()));
}

static int count_entry(const char *path, const struct stat *status, int type) {
    return printf("%s %d\n", path, type == FTW_D) < 0;
}

static void paths(void) {
    mkdir("a", 0777), mkdir("a/b", 0777);
    SHOW(ftw("a", count_entry, 4));
    SHOW(symlink("a/b", "link") + symlink("loop", "loop") + symlink("../../plain", "a/b/up"));
    show_real("link/../b/.");
    show_real("link/up");
    show_real("missing/../a");
    show_real("plain/");
    SHOW(realpath("loop", NULL) == NULL && errno == ELOOP);
    int start = open(".", O_RDONLY), inner = open("a/b", O_RDONLY | O_DIRECTORY);
    SHOW(openat(inner, "../../plain", O_RDONLY) >= 0);
    SHOW(chdir("link"));
    puts(getcwd(NULL, 0) + strlen(top));
    SHOW(chdir(".."));
    puts(getcwd(NULL, 0) + strlen(top));
    SHOW(fchdir(start));
    SHOW(strcmp(getcwd(NULL, 0), top));
    SHOW(access("/tmp/../tmp", F_OK));
    struct dirent **entries;
    int count = scandir("a", &entries, NULL, alphasort);
    for (int index = 0; index < count; index++) puts(entries[index]->d_name);
}

static void failures(void) {
    FAILS(open("", O_RDONLY), ENOENT);
    FAILS(open("/no/such/file", O_RDONLY), ENOENT);
    FAILS(open("plain/x", O_RDONLY), ENOTDIR);
    FAILS(open("a", O_WRONLY), EISDIR);
    FAILS(open("plain", O_WRONLY | O_CREAT | O_EXCL, 0644), EEXIST);
    FAILS(chdir("plain"), ENOTDIR);
    FAILS(mkdir("a", 0777), EEXIST);
    FAILS(rmdir("a"), ENOTEMPTY);
    FAILS(remove("a"), ENOTEMPTY);
    FAILS(remove("missing"), ENOENT);
    FAILS(unlink("a"), EISDIR);
    FAILS(rename("missing", "other"), ENOENT);
    FAILS(write(open("plain", O_RDONLY), "x", 1), EBADF);
    FAILS(pwrite(open("plain", O_RDONLY), "x", 1, 0), EBADF);
    FAILS(read(open("plain", O_WRONLY), top, 1), EBADF);
    FAILS(lseek(open("plain", O_RDONLY), -1, SEEK_SET), EINVAL);
    SHOW(fopen("plain", "wx") == NULL && errno == EEXIST);
    SHOW(isatty(0) == 0 && errno == ENOTTY);
}

static void contents(void) {
    char text[20] = "";
    int file = open("plain", 1);
    SHOW(write(file, "one", 3));
    FILE *stream = fopen("plain", "a+");
    SHOW(fgetc(stream));
    fseek(stream, 0, SEEK_SET);
    fputs("two", stream);
    SHOW(ftell(stream));
    fclose(stream);
    stream = fopen("plain", "a");
    SHOW(ftell(stream));
    fclose(stream);
    stream = tmpfile();
    off_t offset = 1;
    SHOW(sendfile(fileno(stream), open("plain", 0), &offset, 100));
    rewind(stream);
    puts(fgets(text, sizeof text, stream));
    SHOW(fallocate(file, 0, 0, 5000));
    SHOW(futimes(file, ((struct timeval[]){{1, 0}, {1234, 5}})));
    struct stat64 status;
    SHOW(stat64("plain", &status));
    SHOW(status.st_size + status.st_mtime + status.st_mtim.tv_nsec);
    SHOW(lseek64(open64("plain", O_RDONLY | O_LARGEFILE), 0, SEEK_END));
    SHOW(getrandom(text, sizeof text, 0));
    SHOW(makedev(8, 300) + major(makedev(8, 300)) + minor(makedev(8, 300)));
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *at) {
    return remove(path);
}

int main(void) {
    if (mkdir("top", 0777) != 0 || chdir("top") != 0 || getcwd(top, sizeof top) == NULL) return 1;
    permissions();
    paths();
    failures();
    contents();
    SHOW(chdir(".."));
    SHOW(nftw("top", remove_entry, 8, FTW_DEPTH | FTW_PHYS));
}

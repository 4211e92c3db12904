/* The file commands, as GNU's behave without a terminal. Their messages are shorter. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../folder_names.h"
#include "shell.h"

/* An action on one operand, or on a source and its destination. */
typedef bool action(const struct call *, const char *path, const char *destination);

static bool has(const struct call *call, const char *letters) {
    return *letters != '\0' && ((call->options & OPTION(*letters)) || has(call, letters + 1));
}

/* Reports `error` for `path`, and returns false. */
static bool fail(const struct call *call, const char *path, int error) {
    dprintf(call->streams[2], "%s: %s: %s\n", call->tool, path, strerror(error));
    return false;
}

/* Whether a call on `path` has succeeded. If not, it reports that. */
static bool check(const struct call *call, const char *path, int result) {
    return result >= 0 || fail(call, path, errno);
}

static bool is_folder(const char *path) {
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

static bool is_same(const struct stat *one, const struct stat *other) {
    return one->st_dev == other->st_dev && one->st_ino == other->st_ino;
}

static bool is_same_file(const char *one, const char *other) {
    struct stat first, second;
    return stat(one, &first) == 0 && stat(other, &second) == 0 && is_same(&first, &second);
}

/* The last component of `path`, without slashes. */
static const char *last_name(const char *path, char buffer[PATH_MAX]) {
    size_t length = strlcpy(buffer, path, PATH_MAX);
    while (length > 1 && length < PATH_MAX && buffer[length - 1] == '/') buffer[--length] = '\0';
    return strrchr(buffer, '/') ? strrchr(buffer, '/') + 1 : buffer;
}

bool manyhands_is_sandbox_folder(const char *path) {
    char buffer[PATH_MAX], in_root[PATH_MAX + 1];
    const char *name = last_name(path, buffer);
    stpcpy(stpcpy(in_root, "/"), name);
    return manyhands_is_folder_name(name) && is_folder(path) && is_same_file(path, in_root);
}

/* Whether `path` exists only because the sandbox has a folder of that name, such as `tmp`. */
static bool is_unmade(const char *path) {
    return manyhands_is_unmade(path) && manyhands_is_sandbox_folder(path);
}

static bool join(char path[PATH_MAX], const char *folder, const char *name) {
    return snprintf(path, PATH_MAX, "%s/%s", folder, name) < PATH_MAX;
}

static int is_entry(const struct dirent *entry) {
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* Applies `act` to each entry of `folder`, and to the entry of that name in `destination`. */
static bool each_entry(const struct call *call, const char *folder, const char *destination,
                       action *act) {
    struct dirent **entries;
    int count = scandir(folder, &entries, is_entry, alphasort);
    if (!check(call, folder, count)) return false;
    bool has_succeeded = true;
    for (int i = 0; i < count; i++) {
        char from[PATH_MAX], to[PATH_MAX];
        const char *name = entries[i]->d_name;
        bool fits = join(from, folder, name) && join(to, destination, name);
        has_succeeded &= fits ? act(call, from, to) : fail(call, name, ENAMETOOLONG);
        free(entries[i]);
    }
    free(entries);
    return has_succeeded;
}

static bool each_operand(const struct call *call, action *act) {
    bool has_succeeded = call->count > 0 || fail(call, "missing operand", EINVAL);
    for (int i = 0; i < call->count; i++) has_succeeded &= act(call, call->operands[i], "");
    return has_succeeded;
}

/* The last operand is the destination, or the folder for the others. */
static bool each_source(const struct call *call, action *act) {
    if (call->count < 2) return fail(call, "missing operand", EINVAL);
    const char *last = call->operands[call->count - 1];
    if (!is_folder(last) || is_unmade(last)) {
        return call->count == 2 ? act(call, call->operands[0], last) : fail(call, last, ENOTDIR);
    }
    bool has_succeeded = true;
    for (int i = 0; i < call->count - 1; i++) {
        char buffer[PATH_MAX], to[PATH_MAX];
        const char *from = call->operands[i];
        bool fits = join(to, last, last_name(from, buffer));
        has_succeeded &= fits ? act(call, from, to) : fail(call, from, ENAMETOOLONG);
    }
    return has_succeeded;
}

static bool write_all(int file, const char *bytes, size_t size) {
    for (ssize_t written; size > 0; bytes += written, size -= written) {
        if ((written = write(file, bytes, size)) < 0) return false;
    }
    return true;
}

/* Returns 0, or -1 with `errno`. */
static int transfer(int from, int to) {
    char buffer[16 << 10];
    ssize_t size;
    while ((size = read(from, buffer, sizeof buffer)) > 0) {
        if (!write_all(to, buffer, size)) return -1;
    }
    return size;
}

static bool make_folder(const struct call *call, const char *path, const char *unused) {
    char parent[PATH_MAX];
    for (size_t end = 1; has(call, "p") && end < strlen(path) && end < PATH_MAX; end++) {
        if (path[end] != '/') continue;
        strlcpy(parent, path, end + 1);
        mkdir(parent, 0777);
    }
    bool may_exist = has(call, "p") || is_unmade(path);
    if (mkdir(path, 0777) == 0) return true;
    int error = errno;
    return (may_exist && is_folder(path)) || fail(call, path, error);
}

static bool remove_folder(const struct call *call, const char *path, const char *unused) {
    if (!manyhands_is_sandbox_folder(path)) return check(call, path, rmdir(path));
    manyhands_set_made(path, false);
    return true;
}

static bool remove_path(const struct call *call, const char *path, const char *unused) {
    struct stat status;
    char buffer[PATH_MAX];
    if (lstat(path, &status) != 0) {
        return (has(call, "f") && (errno == ENOENT || errno == ENOTDIR)) || fail(call, path, errno);
    }
    if (!S_ISDIR(status.st_mode)) return check(call, path, unlink(path));
    if (is_unmade(path)) return has(call, "f") || fail(call, path, ENOENT);
    if (!has(call, "rR")) return fail(call, path, EISDIR);
    const char *name = last_name(path, buffer);
    if (strspn(name, ".") == strlen(name) && strlen(name) <= 2) return fail(call, path, EINVAL);
    return each_entry(call, path, "", remove_path) && remove_folder(call, path, "");
}

static bool touch(const struct call *call, const char *path, const char *unused) {
    if (utimensat(AT_FDCWD, path, NULL, 0) == 0) return true;
    int file = open(path, O_WRONLY | O_CREAT, 0666);
    return check(call, path, file) && close(file) == 0;
}

static bool copy_file(const struct call *call, const char *from, const char *to, mode_t mode) {
    int source = open(from, O_RDONLY), flags = O_WRONLY | O_CREAT | O_TRUNC;
    if (!check(call, from, source)) return false;
    int target = open(to, flags, mode);
    if (target < 0 && has(call, "f") && unlink(to) == 0) target = open(to, flags, mode);
    bool has_succeeded = check(call, to, target) && check(call, to, transfer(source, target));
    if (target >= 0) close(target);
    close(source);
    return has_succeeded;
}

static bool copy_link(const struct call *call, const char *from, const char *to) {
    char target[PATH_MAX] = "";
    if (!check(call, from, readlink(from, target, PATH_MAX - 1))) return false;
    unlink(to);
    return check(call, to, symlink(target, to));
}

/* Whether `path` is in `folder`. Copying the one into the other would never end. */
static bool is_below(const char *path, const char *folder) {
    char inner[PATH_MAX], outer[PATH_MAX];
    if (realpath(path, inner) == NULL || realpath(folder, outer) == NULL) return false;
    size_t length = strlen(outer);
    return strncmp(inner, outer, length) == 0 && (length == 1 || inner[length] == '/');
}

static bool copy(const struct call *call, const char *from, const char *to) {
    struct stat status;
    bool is_recursive = has(call, "arR"), has_succeeded;
    if (!check(call, from, (is_recursive ? lstat : stat)(from, &status))) return false;
    if (S_ISLNK(status.st_mode)) return copy_link(call, from, to);
    if (is_same_file(from, to)) return fail(call, to, EINVAL);
    if (!S_ISDIR(status.st_mode)) {
        has_succeeded = copy_file(call, from, to, status.st_mode & 0777);
    } else if (!is_recursive) {
        return fail(call, from, EISDIR);
    } else {
        if (!is_folder(to) && !check(call, to, mkdir(to, 0777))) return false;
        if (is_below(to, from)) return fail(call, to, EINVAL);
        has_succeeded = each_entry(call, from, to, copy);
    }
    if (has_succeeded && has(call, "ap")) {
        chmod(to, status.st_mode & 07777);
        utimensat(AT_FDCWD, to, (struct timespec[]){status.st_atim, status.st_mtim}, 0);
    }
    return has_succeeded;
}

static bool move(const struct call *call, const char *from, const char *to) {
    return is_same_file(from, to) ? fail(call, to, EINVAL) : check(call, from, rename(from, to));
}

static bool print_file(const struct call *call, const char *path, const char *unused) {
    bool is_input = strcmp(path, "-") == 0;
    int file = is_input ? call->streams[0] : open(path, O_RDONLY);
    if (!check(call, path, file)) return false;
    struct stat from, to;
    /* `cat a >> a` would never end. */
    bool is_output = fstat(file, &from) == 0 && fstat(call->streams[1], &to) == 0 &&
                     S_ISREG(from.st_mode) && is_same(&from, &to) && from.st_size > 0;
    bool has_succeeded =
        is_output ? fail(call, path, EINVAL) : check(call, path, transfer(file, call->streams[1]));
    if (!is_input) close(file);
    return has_succeeded;
}

static bool run_cat(const struct call *call) {
    return call->count == 0 ? print_file(call, "-", "") : each_operand(call, print_file);
}

static bool run_echo(const struct call *call) {
    int first = call->count > 0 && strcmp(call->operands[0], "-n") == 0, output = call->streams[1];
    bool has_succeeded = true;
    for (int i = first; i < call->count; i++) {
        has_succeeded &= dprintf(output, "%s%s", i > first ? " " : "", call->operands[i]) >= 0;
    }
    return has_succeeded && (first || write_all(output, "\n", 1));
}

static bool run_cd(const struct call *call) {
    return check(call, call->operands[0], chdir(call->operands[0]));
}

static bool run_rm(const struct call *call) {
    return (call->count == 0 && has(call, "f")) || each_operand(call, remove_path);
}

static bool run_cp(const struct call *call) { return each_source(call, copy); }
static bool run_mkdir(const struct call *call) { return each_operand(call, make_folder); }
static bool run_mv(const struct call *call) { return each_source(call, move); }
static bool run_rmdir(const struct call *call) { return each_operand(call, remove_folder); }
static bool run_touch(const struct call *call) { return each_operand(call, touch); }
static bool run_true(const struct call *call) { return true; }

static const struct tool TOOLS[] = {
    {"cat", "", run_cat},     {"cd", NULL, run_cd},      {"cp", "afprR", run_cp},
    {"echo", NULL, run_echo}, {"mkdir", "p", run_mkdir}, {"mv", "f", run_mv},
    {"rm", "frR", run_rm},    {"rmdir", "", run_rmdir},  {"touch", "", run_touch},
    {"true", NULL, run_true},
};

const struct tool *manyhands_shell_tool(const char *name) {
    if (strncmp(name, "/usr/bin/", 9) == 0) name += 9;
    if (strncmp(name, "/bin/", 5) == 0) name += 5;
    for (size_t i = 0; i < sizeof TOOLS / sizeof *TOOLS; i++) {
        if (strcmp(name, TOOLS[i].name) == 0) return &TOOLS[i];
    }
    return NULL;
}

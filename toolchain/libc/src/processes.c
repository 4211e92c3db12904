/* Process control. The sandbox has one process and no other programs. */
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ours.h"

OURS pid_t fork(void) {
    STUB("fork: fails with ENOSYS, as there are no other processes");
    return refuse(ENOSYS);
}
OURS pid_t vfork(void) { return fork(); }
OURS int daemon(int keep_directory, int keep_streams) {
    STUB("daemon: fails with ENOSYS, as there are no other processes");
    return refuse(ENOSYS);
}

static int execute(void) {
    STUB("exec: fails with ENOENT, as there are no other programs");
    return refuse(ENOENT);
}
OURS int execve(const char *path, char *const argv[], char *const envp[]) { return execute(); }
OURS int execvpe(const char *name, char *const argv[], char *const envp[]) { return execute(); }
OURS int fexecve(int file, char *const argv[], char *const envp[]) { return execute(); }
OURS int execv(const char *path, char *const argv[]) { return execute(); }
OURS int execvp(const char *name, char *const argv[]) { return execute(); }
OURS int execl(const char *path, const char *first, ...) { return execute(); }
OURS int execlp(const char *name, const char *first, ...) { return execute(); }
OURS int execle(const char *path, const char *first, ...) { return execute(); }

/* A null command asks whether there is a shell. */
OURS int system(const char *command) {
#ifdef __wasm64__
    if (command == NULL) return 1;
    int code = manyhands_run_commands(command);
    if (code >= 0) return code << 8;
#else
    if (command == NULL) return 0;
#endif
    char text[200];
    snprintf(text, sizeof text, "system: fails with ENOSYS and does not run `%.*s`", 120, command);
    for (char *at = text; *at != '\0'; at++) {
        if (*at == '\n') *at = ' ';
    }
    STUB(text);
    return refuse(ENOSYS);
}
OURS FILE *popen(const char *command, const char *mode) {
    STUB("popen: fails with ENOSYS, as there are no other programs");
    return refuse_pointer(ENOSYS);
}
OURS int pclose(FILE *stream) { return refuse(ECHILD); }

typedef posix_spawn_file_actions_t actions;
typedef posix_spawnattr_t attributes;

OURS int posix_spawn(pid_t *child, const char *path, const actions *files, const attributes *attr,
                     char *const argv[], char *const envp[]) {
    STUB("posix_spawn: fails with ENOSYS, as there are no other processes");
    return ENOSYS;
}
OURS int posix_spawnp(pid_t *child, const char *name, const actions *files, const attributes *attr,
                      char *const argv[], char *const envp[]) {
    return posix_spawn(child, name, files, attr, argv, envp);
}
/* These only prepare a call of `posix_spawn`. */
OURS int posix_spawn_file_actions_init(actions *files) { return 0; }
OURS int posix_spawn_file_actions_destroy(actions *files) { return 0; }
OURS int posix_spawn_file_actions_addclose(actions *files, int descriptor) { return 0; }
OURS int posix_spawn_file_actions_adddup2(actions *files, int from, int to) { return 0; }
OURS int posix_spawn_file_actions_addopen(actions *files, int descriptor, const char *path,
                                          int flags, mode_t mode) {
    return 0;
}
OURS int posix_spawnattr_init(attributes *attr) { return 0; }
OURS int posix_spawnattr_destroy(attributes *attr) { return 0; }
OURS int posix_spawnattr_setflags(attributes *attr, short flags) { return 0; }
OURS int posix_spawnattr_setpgroup(attributes *attr, pid_t group) { return 0; }
OURS int posix_spawnattr_setsigmask(attributes *attr, const sigset_t *set) { return 0; }
OURS int posix_spawnattr_setsigdefault(attributes *attr, const sigset_t *set) { return 0; }

OURS pid_t wait(int *status) { return refuse(ECHILD); }
OURS pid_t waitpid(pid_t child, int *status, int options) { return wait(status); }
OURS pid_t wait3(int *status, int options, struct rusage *usage) { return wait(status); }
OURS pid_t wait4(pid_t child, int *status, int options, struct rusage *usage) {
    return wait(status);
}

/* The process leads its own group and session, and its parent is init. */
static pid_t only_process(pid_t process) {
    return process == 0 || process == getpid() ? getpid() : refuse(ESRCH);
}
OURS pid_t getppid(void) { return 1; }
OURS pid_t gettid(void) { return getpid() + thread_number(); }
OURS pid_t getpgrp(void) { return getpid(); }
OURS pid_t getpgid(pid_t process) { return only_process(process); }
OURS pid_t getsid(pid_t process) { return only_process(process); }
OURS int setpgid(pid_t process, pid_t group) { return only_process(process) < 0 ? -1 : 0; }
OURS pid_t setpgrp(void) { return 0; }
OURS pid_t setsid(void) { return refuse(EPERM); }

/* The priority has no effect, but is stored so that the program can read it back. */
static int niceness;

OURS int getpriority(int which, id_t who) { return niceness; }
OURS int setpriority(int which, id_t who, int priority) {
    if (priority < niceness) return refuse(EACCES);
    niceness = priority < 19 ? priority : 19;
    return 0;
}
OURS int nice(int increment) {
    if (increment < 0) return refuse(EPERM);
    return niceness = increment < 19 - niceness ? niceness + increment : 19;
}

/* <unistd.h> with processes, users and descriptor duplication. */
#include_next <unistd.h>
#ifndef MANYHANDS_UNISTD_H
#define MANYHANDS_UNISTD_H
#include <sys/types.h>
#ifdef __cplusplus
extern "C" {
#endif

/* Processes. */
pid_t fork(void);
pid_t vfork(void);
int execve(const char *, char *const[], char *const[]);
int execv(const char *, char *const[]);
int execvp(const char *, char *const[]);
int execvpe(const char *, char *const[], char *const[]);
int execl(const char *, const char *, ...);
int execlp(const char *, const char *, ...);
int execle(const char *, const char *, ...);
int fexecve(int, char *const[], char *const[]);
int daemon(int, int);
pid_t getppid(void);
pid_t gettid(void);
pid_t getpgrp(void);
pid_t getpgid(pid_t);
int setpgid(pid_t, pid_t);
pid_t setpgrp(void);
pid_t setsid(void);
pid_t getsid(pid_t);
int nice(int);
unsigned alarm(unsigned);
unsigned ualarm(unsigned, unsigned);
int pause(void);

/* Users. */
uid_t getuid(void);
uid_t geteuid(void);
gid_t getgid(void);
gid_t getegid(void);
int getgroups(int, gid_t[]);
int setuid(uid_t);
int seteuid(uid_t);
int setgid(gid_t);
int setegid(gid_t);
int setreuid(uid_t, uid_t);
int setregid(gid_t, gid_t);
char *getlogin(void);
int getlogin_r(char *, size_t);
char *getpass(const char *);

/* Descriptors and files. */
int dup(int);
int dup2(int, int);
int dup3(int, int, int);
void closefrom(int);
int pipe(int[2]);
int pipe2(int[2], int);
int lockf(int, int, off_t);
int chown(const char *, uid_t, gid_t);
int fchown(int, uid_t, gid_t);
int lchown(const char *, uid_t, gid_t);
int fchownat(int, const char *, uid_t, gid_t, int);
int chroot(const char *);
int fchdir(int);
int eaccess(const char *, int);
int euidaccess(const char *, int);
void sync(void);
char *get_current_dir_name(void);

/* Terminals. No descriptor is a terminal. */
char *ttyname(int);
int ttyname_r(int, char *, size_t);
pid_t tcgetpgrp(int);
int tcsetpgrp(int, pid_t);
char *ctermid(char *);

/* System information. */
int getpagesize(void);
int getdtablesize(void);
int gethostname(char *, size_t);
int sethostname(const char *, size_t);

#ifndef _SC_LEVEL1_DCACHE_SIZE
#define _SC_LEVEL1_DCACHE_SIZE 188
#define _SC_LEVEL1_DCACHE_LINESIZE 190
#define _SC_LEVEL2_CACHE_SIZE 191
#define _SC_LEVEL3_CACHE_SIZE 194
#endif
#ifndef F_ULOCK
#define F_ULOCK 0
#define F_LOCK 1
#define F_TLOCK 2
#define F_TEST 3
#endif
#ifndef L_ctermid
#define L_ctermid 20
#endif

#ifdef __cplusplus
}
#endif
#endif

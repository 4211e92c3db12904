/* Linux's system calls, as musl makes them: a failure returns the negated error number.
 *
 * musl's own files include this header, so it uses no other header's types. Functions that we
 * replace as a whole, such as `mmap` and `kill`, have no system call here. */
#ifndef SYSTEM_CALLS_H
#define SYSTEM_CALLS_H

/* The owner of musl's locks. Programs do not see it. */
enum { MANYHANDS_LOCK_OWNER = 42 };

/* sys_descriptors.c */
long manyhands_sys_readv(int fd, const void *parts, long count);
long manyhands_sys_writev(int fd, const void *parts, long count);
long manyhands_sys_preadv(int fd, const void *parts, long count, long offset);
long manyhands_sys_pwritev(int fd, const void *parts, long count, long offset);
long manyhands_sys_lseek(int fd, long offset, int whence);
long manyhands_sys_close(int fd);
long manyhands_sys_dup3(int from, int to, int flags);
long manyhands_sys_fcntl(int fd, int command, long argument);
long manyhands_sys_ioctl(int fd, int request, void *argument);
long manyhands_sys_ftruncate(int fd, long size);
long manyhands_sys_fallocate(int fd, long offset, long length);
long manyhands_sys_fsync(int fd);
long manyhands_sys_getdents(int fd, char *entries, unsigned long size);

/* sys_paths.c */
long manyhands_sys_openat(int at, const char *path, int flags, unsigned mode);
long manyhands_sys_fstat(int fd, void *status);
long manyhands_sys_fstatat(int at, const char *path, void *status, int flags);
long manyhands_sys_faccessat(int at, const char *path, int access, int flags);
long manyhands_sys_mkdirat(int at, const char *path, unsigned mode);
long manyhands_sys_unlinkat(int at, const char *path, int flags);
long manyhands_sys_renameat(int from_at, const char *from, int to_at, const char *to);
long manyhands_sys_linkat(int from_at, const char *from, int to_at, const char *to, int flags);
long manyhands_sys_symlinkat(const char *target, int at, const char *path);
long manyhands_sys_readlinkat(int at, const char *path, char *into, unsigned long size);
long manyhands_sys_utimensat(int at, const char *path, const void *times, int flags);
long manyhands_sys_truncate(const char *path, long size);
long manyhands_sys_getcwd(char *into, unsigned long size);

/* sys_poll.c */
long manyhands_sys_poll(void *requests, unsigned long count, int timeout_ms);
long manyhands_sys_ppoll(void *requests, unsigned long count, const void *timeout,
                         const void *mask);
long manyhands_sys_select(int count, void *reads, void *writes, void *errors, const void *timeout);
long manyhands_sys_pselect(int count, void *reads, void *writes, void *errors, const void *timeout,
                           const void *mask);

/* sys_process.c */
long manyhands_sys_clock_gettime(int clock, void *time);
long manyhands_sys_clock_getres(int clock, void *time);
long manyhands_sys_getrandom(void *into, unsigned long size);
long manyhands_sys_uname(void *names);
long manyhands_sys_getpid(void);
long manyhands_sys_thread_number(void);
long manyhands_sys_exit(int status);
/* Reports the call, and returns -ENOSYS. */
long manyhands_sys_unsupported(long number);

#endif

/* Turns musl's system calls into calls of our Linux layer.
 *
 * The number is nearly always a constant, so each function of musl links only the calls that it
 * makes. That matters, because a program's imports decide its job's profile. */
#ifndef SYSCALL_ARCH_H
#define SYSCALL_ARCH_H
#include "system_calls.h"

#define __SYSCALL_LL_E(x) (x)
#define __SYSCALL_LL_O(x) (x)

/* Constants of headers that not all of musl's files may include. */
enum { LINUX_TIOCGWINSZ = 0x5413 };
enum { LINUX_AT_FDCWD = -100, LINUX_AT_SYMLINK_NOFOLLOW = 0x100, LINUX_AT_REMOVEDIR = 0x200 };

#define SYSCALL_INLINE static inline __attribute__((__always_inline__)) long
#define P(argument) ((void *)(argument))

/* There is no cancellation inside a system call, so all calls take this path. */
SYSCALL_INLINE __syscall_cp(long n, long a, long b, long c, long d, long e, long f) {
    enum { CWD = LINUX_AT_FDCWD };
    switch (n) {
    case SYS_read: return manyhands_sys_readv(a, (long[]){b, c}, 1);
    case SYS_write: return manyhands_sys_writev(a, (long[]){b, c}, 1);
    case SYS_readv: return manyhands_sys_readv(a, P(b), c);
    case SYS_writev: return manyhands_sys_writev(a, P(b), c);
    case SYS_pread64: return manyhands_sys_preadv(a, (long[]){b, c}, 1, d);
    case SYS_pwrite64: return manyhands_sys_pwritev(a, (long[]){b, c}, 1, d);
    case SYS_preadv: return manyhands_sys_preadv(a, P(b), c, d);
    case SYS_pwritev: return manyhands_sys_pwritev(a, P(b), c, d);
    case SYS_lseek: return manyhands_sys_lseek(a, b, c);
    case SYS_close: return manyhands_sys_close(a);
    case SYS_dup2: return manyhands_sys_dup3(a, b, 0);
    case SYS_dup3: return manyhands_sys_dup3(a, b, c);
    case SYS_fcntl: return manyhands_sys_fcntl(a, b, c);
    /* stdio asks whether a descriptor is a terminal. */
    case SYS_ioctl: return b == LINUX_TIOCGWINSZ ? -ENOTTY : manyhands_sys_ioctl(a, b, P(c));
    case SYS_fstat: return manyhands_sys_fstat(a, P(b));
    case SYS_ftruncate: return manyhands_sys_ftruncate(a, b);
    case SYS_fallocate: return manyhands_sys_fallocate(a, c, d);
    case SYS_fsync:
    case SYS_fdatasync: return manyhands_sys_fsync(a);
    case SYS_fadvise64:
    case SYS_readahead: return 0;
    case SYS_getdents64: return manyhands_sys_getdents(a, P(b), c);

    case SYS_open: return manyhands_sys_openat(CWD, P(a), b, c);
    case SYS_openat: return manyhands_sys_openat(a, P(b), c, d);
    case SYS_stat: return manyhands_sys_fstatat(CWD, P(a), P(b), 0);
    case SYS_lstat: return manyhands_sys_fstatat(CWD, P(a), P(b), LINUX_AT_SYMLINK_NOFOLLOW);
    case SYS_newfstatat: return manyhands_sys_fstatat(a, P(b), P(c), d);
    case SYS_access: return manyhands_sys_faccessat(CWD, P(a), b, 0);
    case SYS_faccessat: return manyhands_sys_faccessat(a, P(b), c, 0);
    case SYS_faccessat2: return manyhands_sys_faccessat(a, P(b), c, d);
    case SYS_mkdir: return manyhands_sys_mkdirat(CWD, P(a), b);
    case SYS_mkdirat: return manyhands_sys_mkdirat(a, P(b), c);
    case SYS_rmdir: return manyhands_sys_unlinkat(CWD, P(a), LINUX_AT_REMOVEDIR);
    case SYS_unlink: return manyhands_sys_unlinkat(CWD, P(a), 0);
    case SYS_unlinkat: return manyhands_sys_unlinkat(a, P(b), c);
    case SYS_rename: return manyhands_sys_renameat(CWD, P(a), CWD, P(b));
    case SYS_renameat: return manyhands_sys_renameat(a, P(b), c, P(d));
    case SYS_link: return manyhands_sys_linkat(CWD, P(a), CWD, P(b), 0);
    case SYS_linkat: return manyhands_sys_linkat(a, P(b), c, P(d), e);
    case SYS_symlink: return manyhands_sys_symlinkat(P(a), CWD, P(b));
    case SYS_symlinkat: return manyhands_sys_symlinkat(P(a), b, P(c));
    case SYS_readlink: return manyhands_sys_readlinkat(CWD, P(a), P(b), c);
    case SYS_readlinkat: return manyhands_sys_readlinkat(a, P(b), P(c), d);
    case SYS_utimensat: return manyhands_sys_utimensat(a, P(b), P(c), d);
    case SYS_truncate: return manyhands_sys_truncate(P(a), b);
    case SYS_getcwd: return manyhands_sys_getcwd(P(a), b);

    case SYS_poll: return manyhands_sys_poll(P(a), b, c);
    case SYS_ppoll: return manyhands_sys_ppoll(P(a), b, P(c), P(d));
    case SYS_select: return manyhands_sys_select(a, P(b), P(c), P(d), P(e));
    case SYS_pselect6:
        return manyhands_sys_pselect(a, P(b), P(c), P(d), P(e), f ? *(void **)f : 0);

    case SYS_clock_gettime: return manyhands_sys_clock_gettime(a, P(b));
    case SYS_clock_getres: return manyhands_sys_clock_getres(a, P(b));
    case SYS_getrandom: return manyhands_sys_getrandom(P(a), b);
    case SYS_uname: return manyhands_sys_uname(P(a));
    case SYS_getpid: return manyhands_sys_getpid();
    case SYS_gettid: return manyhands_sys_getpid() + manyhands_sys_thread_number();
    case SYS_exit:
    case SYS_exit_group: return manyhands_sys_exit(a);
    /* SCHED_FIFO and SCHED_RR have priorities. */
    case SYS_sched_get_priority_min: return a == 1 || a == 2;
    case SYS_sched_get_priority_max: return a == 1 || a == 2 ? 99 : 0;

    /* As on older kernels. Their callers have a fallback. */
    case SYS_statx:
    case SYS_copy_file_range: return -ENOSYS;

    /* musl itself needs no locks, no blocking of signals and no fallbacks for old kernels here.
     * Only a program's own `syscall` has a number that is not constant. */
    case SYS_futex:
    case SYS_rt_sigprocmask:
    case SYS_gettimeofday:
    case SYS_futimesat:
    case SYS_utimes: return __builtin_constant_p(n) ? 0 : manyhands_sys_unsupported(n);
    default: return manyhands_sys_unsupported(n);
    }
}
#undef P

SYSCALL_INLINE __syscall0(long n) { return __syscall_cp(n, 0, 0, 0, 0, 0, 0); }
SYSCALL_INLINE __syscall1(long n, long a) { return __syscall_cp(n, a, 0, 0, 0, 0, 0); }
SYSCALL_INLINE __syscall2(long n, long a, long b) { return __syscall_cp(n, a, b, 0, 0, 0, 0); }
SYSCALL_INLINE __syscall3(long n, long a, long b, long c) {
    return __syscall_cp(n, a, b, c, 0, 0, 0);
}
SYSCALL_INLINE __syscall4(long n, long a, long b, long c, long d) {
    return __syscall_cp(n, a, b, c, d, 0, 0);
}
SYSCALL_INLINE __syscall5(long n, long a, long b, long c, long d, long e) {
    return __syscall_cp(n, a, b, c, d, e, 0);
}
SYSCALL_INLINE __syscall6(long n, long a, long b, long c, long d, long e, long f) {
    return __syscall_cp(n, a, b, c, d, e, f);
}
#endif

//! The system calls that a slot needs, determined by running all slot tests under `strace`. Every
//! addition extends what an escaped guest can do.

use nix::libc;
use seccompiler::{BackendError, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompRule};

use super::rules::{Calls, Role, any_of, argument_is};

/// Calls that are allowed with any arguments.
const ALWAYS: &[libc::c_long] = &[
    // The pipes and the socket to the worker.
    libc::SYS_read,
    libc::SYS_write,
    // Open files.
    libc::SYS_close,
    libc::SYS_lseek,
    libc::SYS_fstat,
    libc::SYS_fsync,
    // Memory for the allocator, guests, their machine code and their initial images.
    libc::SYS_brk,
    libc::SYS_mmap,
    libc::SYS_munmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_madvise,
    libc::SYS_memfd_create,
    // Makes new machine code visible to all cores.
    libc::SYS_membarrier,
    // The guest thread and the checkpoint writer. `clone` is restricted in `calls`.
    libc::SYS_futex,
    libc::SYS_set_robust_list,
    libc::SYS_rseq,
    libc::SYS_sched_yield,
    libc::SYS_gettid,
    libc::SYS_getpid,
    // The allocator creates one arena per core.
    libc::SYS_sched_getaffinity,
    // A guest's trap raises a signal, which is handled on an alternate stack.
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
    libc::SYS_restart_syscall,
    // Wall-clock time and CPU time.
    libc::SYS_clock_gettime,
    libc::SYS_getrusage,
    // Hash table seeds.
    libc::SYS_getrandom,
    // The profiler's timer, which can signal only this process.
    libc::SYS_timer_create,
    libc::SYS_timer_settime,
    libc::SYS_timer_delete,
    // Exiting.
    libc::SYS_exit,
    libc::SYS_exit_group,
];

/// Calls that take paths, or concern them. A sealed process has none of them.
const PATHS: &[libc::c_long] = &[
    // Files in the allowed folders: modules, inputs, compiled code, checkpoints and outputs.
    libc::SYS_openat,
    libc::SYS_statx,
    libc::SYS_newfstatat,
    libc::SYS_getdents64,
    libc::SYS_renameat2,
    libc::SYS_unlinkat,
    // Narrowing file access. These calls can only remove rights.
    libc::SYS_landlock_create_ruleset,
    libc::SYS_landlock_add_rule,
    libc::SYS_landlock_restrict_self,
];

/// A sealed process receives descriptors instead.
const SEALED: &[libc::c_long] = &[libc::SYS_recvmsg];

/// The further calls that start clang. Landlock allows no other program.
const COMPILER: &[libc::c_long] = &[
    libc::SYS_execve,
    libc::SYS_pread64,
    libc::SYS_set_tid_address,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_arch_prctl,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_dup2,
    // The loader finds clang's libraries relative to `/proc/self/exe`.
    libc::SYS_readlinkat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_readlink,
];

/// Legacy equivalents of [`PATHS`], which libc still uses on this architecture.
#[cfg(target_arch = "x86_64")]
const LEGACY: &[libc::c_long] =
    &[libc::SYS_rename, libc::SYS_unlink, libc::SYS_open, libc::SYS_getdents];
#[cfg(target_arch = "aarch64")]
const LEGACY: &[libc::c_long] = &[libc::SYS_renameat];
#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
const LEGACY: &[libc::c_long] = &[];

/// The `clone` flags for a new thread: glibc's, and musl's, which add a bit that the kernel
/// ignores.
const THREAD_FLAGS: [i32; 2] = [0x003d_0f00, 0x007d_0f00];

/// The allowed `fcntl` commands. Those that can signal another process are excluded.
const FILE_COMMANDS: [i32; 6] = [
    libc::F_DUPFD_CLOEXEC,
    libc::F_GETFD,
    libc::F_SETFD,
    libc::F_GETFL,
    // The engine seals its memory images.
    libc::F_ADD_SEALS,
    libc::F_GET_SEALS,
];

/// Returns the allow list.
pub(super) fn calls(role: Role) -> Result<Calls, BackendError> {
    let lists: &[&[libc::c_long]] = match role {
        Role::Slot => &[ALWAYS, PATHS, LEGACY],
        Role::Sealed => &[ALWAYS, SEALED],
        Role::Compiler => &[ALWAYS, PATHS, LEGACY, COMPILER],
    };
    let mut calls: Calls = lists.concat().into_iter().map(|number| (number, Vec::new())).collect();
    let pid = u64::from(std::process::id());
    let own_limit = |limit| SeccompRule::new(vec![argument_is(0, 0)?, argument_is(1, limit)?]);
    calls.extend([
        // Threads only, never processes. Seccomp cannot inspect the arguments of `clone3`, so that
        // call stays unlisted and libc falls back to `clone`.
        (libc::SYS_clone, thread_flags()?),
        // `abort` signals the process itself.
        (libc::SYS_tgkill, vec![SeccompRule::new(vec![argument_is(0, pid)?])?]),
        // Thread names, and `no_new_privs`, which Landlock sets again when narrowing.
        (libc::SYS_prctl, any_of(0, &[libc::PR_SET_NAME, libc::PR_SET_NO_NEW_PRIVS])?),
        (libc::SYS_fcntl, any_of(1, &FILE_COMMANDS)?),
        // The process's own limits: CPU time for each run, and memory for compiling.
        (libc::SYS_prlimit64, vec![own_limit(CPU_LIMIT)?, own_limit(MEMORY_LIMIT)?]),
    ]);
    #[cfg(target_arch = "x86_64")]
    calls.extend([
        (libc::SYS_getrlimit, any_of(0, &OWN_LIMITS)?),
        (libc::SYS_setrlimit, any_of(0, &OWN_LIMITS)?),
    ]);
    Ok(calls)
}

/// The same two limits, for glibc before 2.18, which uses `getrlimit` and `setrlimit`.
#[cfg(target_arch = "x86_64")]
const OWN_LIMITS: [i32; 2] = [libc::RLIMIT_CPU as i32, libc::RLIMIT_DATA as i32];
const CPU_LIMIT: u64 = libc::RLIMIT_CPU as u64;
const MEMORY_LIMIT: u64 = libc::RLIMIT_DATA as u64;

fn thread_flags() -> Result<Vec<SeccompRule>, BackendError> {
    let equal = |flags: i32| {
        let length = SeccompCmpArgLen::Qword;
        let flags = u64::from(flags.unsigned_abs());
        SeccompRule::new(vec![SeccompCondition::new(0, length, SeccompCmpOp::Eq, flags)?])
    };
    THREAD_FLAGS.into_iter().map(equal).collect()
}

//! Applies a slot's OS-level isolation to this process, then attempts one action.
//!
//! Usage: `manyhands-escapee MODE FOLDER ACTION [TARGET]`. MODE is `none`, `isolated` (FOLDER is
//! writable), `narrowed` (FOLDER is read-only, like the compiled code once a guest has run) or
//! `sealed` (as for optimised code). The process exits with 0 if the action succeeds, exits with
//! the errno if it fails, or is killed by seccomp with SIGSYS.

use std::ffi::{CString, c_long};
use std::fs::{self, File, OpenOptions};
use std::net::{TcpStream, UdpSocket};
use std::os::unix::net::UnixStream;
use std::process::{Command, ExitCode};
use std::{io, thread};

use manyhands_worker::isolation::{self, AllowedPaths};
use nix::libc;

/// The exit code when there is no errno: the arguments are invalid, or isolation failed.
const USAGE_ERROR: u8 = 250;

pub(super) fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [mode, folder, action, target @ ..] = args.as_slice() else {
        return ExitCode::from(USAGE_ERROR);
    };
    let target = target.first().cloned().unwrap_or_default();
    let writable = AllowedPaths { readable: Vec::new(), writable: vec![folder.into()] };
    let read_only = AllowedPaths { readable: writable.writable.clone(), writable: Vec::new() };
    let is_ready = match mode.as_str() {
        "none" => true,
        "isolated" => isolation::apply(&writable).is_ok(),
        "sealed" => manyhands_worker::internal::seal().is_ok(),
        _ => isolation::apply(&writable).is_ok() && isolation::narrow(&read_only).is_ok(),
    };
    if !is_ready {
        return ExitCode::from(USAGE_ERROR);
    }
    let action = action.clone();
    // As in a slot, untrusted code runs on a thread that starts after isolation is applied.
    let guest = thread::Builder::new().name("guest".to_owned());
    let result = guest.spawn(move || attempt(&action, &target)).map(thread::JoinHandle::join);
    match result {
        Ok(Ok(Ok(()))) => ExitCode::SUCCESS,
        Ok(Ok(Err(error))) => {
            let number = error.raw_os_error().and_then(|errno| u8::try_from(errno).ok());
            ExitCode::from(number.unwrap_or(USAGE_ERROR))
        }
        Ok(Err(_)) | Err(_) => ExitCode::from(USAGE_ERROR),
    }
}

fn attempt(action: &str, target: &str) -> io::Result<()> {
    match action {
        "read" => File::open(target).map(drop),
        "write" => {
            OpenOptions::new().write(true).create(true).truncate(true).open(target).map(drop)
        }
        "inspect" => fs::metadata(target).map(drop),
        "list" => fs::read_dir(target).map(drop),
        "remove" => fs::remove_file(target),
        "make-folder" => fs::create_dir(target),
        "link" => fs::hard_link("/proc/self/exe", target),
        "symlink" => std::os::unix::fs::symlink("/etc/passwd", target),
        "tcp" => TcpStream::connect(target).map(drop),
        "udp" => UdpSocket::bind("127.0.0.1:0")?.send_to(&[0], target).map(drop),
        "unix" => UnixStream::connect(target).map(drop),
        "run" => Command::new(target).spawn()?.wait().map(drop),
        "compute" => compute(),
        other => attempt_syscall(other, target),
    }
}

/// Starts a thread and allocates memory, which an isolated slot must still be able to do.
fn compute() -> io::Result<()> {
    let thread = thread::Builder::new().spawn(|| vec![1_u8; 1 << 24].len())?;
    thread.join().map(drop).map_err(|_panic| io::Error::other("the thread panicked"))
}

/// Attempts an action that needs a raw system call.
fn attempt_syscall(action: &str, target: &str) -> io::Result<()> {
    let pid = target.parse::<c_long>().unwrap_or(0);
    let path = CString::new(target)?;
    let path = path.as_ptr() as c_long;
    let (number, args) = match action {
        "fork" => (libc::SYS_clone, [libc::SIGCHLD.into(), 0, 0, 0, 0]),
        "exec" => (libc::SYS_execve, [path, 0, 0, 0, 0]),
        "trace" => (libc::SYS_ptrace, [libc::PTRACE_SEIZE.into(), pid, 0, 0, 0]),
        "signal" => (libc::SYS_kill, [pid, 0, 0, 0, 0]),
        "signal-thread" => (libc::SYS_tgkill, [pid, pid, 0, 0, 0]),
        "read-memory" => (libc::SYS_process_vm_readv, [pid, 0, 0, 0, 0]),
        "privileges" => (libc::SYS_prctl, [libc::PR_SET_KEEPCAPS.into(), 1, 0, 0, 0]),
        "priority" => (libc::SYS_setpriority, [0, 0, 19, 0, 0]),
        "mount" => (libc::SYS_mount, [0; 5]),
        "namespace" => (libc::SYS_unshare, [libc::CLONE_FILES.into(), 0, 0, 0, 0]),
        "io-uring" => (libc::SYS_io_uring_setup, [0; 5]),
        "bpf" => (libc::SYS_bpf, [0; 5]),
        "keys" => (libc::SYS_keyctl, [0; 5]),
        "limits" => (libc::SYS_prlimit64, [pid, 0, 0, 0, 0]),
        "owner" => (libc::SYS_fcntl, [0, libc::F_SETOWN.into(), pid, 0, 0]),
        "working-folder" => (libc::SYS_chdir, [path, 0, 0, 0, 0]),
        _ => return Err(io::Error::other("unknown action")),
    };
    syscall(number, args)
}

fn syscall(number: c_long, [a, b, c, d, e]: [c_long; 5]) -> io::Result<()> {
    // SAFETY: the arguments are integers, null, or a path that outlives the call. A forked child
    // has only this thread, and exits immediately below.
    #[expect(unsafe_code, reason = "these system calls have no safe wrapper")]
    let result = unsafe { libc::syscall(number, a, b, c, d, e, 0) };
    if number == libc::SYS_clone && result == 0 {
        // SAFETY: exits the child without running the parent's exit handlers.
        #[expect(unsafe_code, reason = "a forked child must not return")]
        unsafe {
            libc::_exit(0)
        }
    }
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

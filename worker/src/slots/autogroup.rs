//! Lowers the priority of a slot's autogroup. See sched(7).
//!
//! Desktop Linux shares the CPU among sessions first, and applies scheduling classes and nice
//! values only within a session. A slot in another session than the owner's programs therefore
//! competes with them as an equal, unless its session has a high nice value too.

use std::path::Path;
use std::time::Duration;
use std::{fs, io, thread};

use nix::errno::Errno;
use nix::unistd::{Pid, getpgid, getppid, getsid, setpgid, setsid};

/// Holds the nice value of this process's session. It is absent if the kernel has no autogroups.
const AUTOGROUP: &str = "/proc/self/autogroup";

/// The kernel accepts only one change every 100 ms, across all users.
const RETRY_DELAY: Duration = Duration::from_millis(110);
const ATTEMPTS_MAX: u32 = 20;

/// Sets the nice value of this process's session, if the system allows it.
///
/// If the worker is the session leader, as in a service, the worker's session is changed: at nice
/// 19 it weighs less than 1/60 of the owner's. Otherwise the session may contain the owner's
/// programs, such as a shell, so this process moves to a new session first.
pub(super) fn renice_session(nice: i32) {
    if !Path::new(AUTOGROUP).exists() {
        return;
    }
    let worker_is_leader = getsid(None).is_ok_and(|leader| leader == getppid());
    if worker_is_leader || leave_session().is_ok() {
        // On failure, the session keeps its priority.
        drop(write_nice(nice));
    }
}

fn leave_session() -> nix::Result<()> {
    // `setsid` fails for a process group leader, so join the parent's group first.
    setpgid(Pid::from_raw(0), getpgid(Some(getppid()))?)?;
    setsid().map(drop)
}

fn write_nice(nice: i32) -> io::Result<()> {
    let is_busy = |error: &io::Error| error.raw_os_error() == Some(Errno::EAGAIN as i32);
    for _ in 1..ATTEMPTS_MAX {
        match fs::write(AUTOGROUP, nice.to_string()) {
            Err(error) if is_busy(&error) => thread::sleep(RETRY_DELAY),
            result => return result,
        }
    }
    fs::write(AUTOGROUP, nice.to_string())
}

//! Platform-specific control of slot processes: spawning, pausing, CPU clocks and resource limits.

#[cfg(all(unix, not(target_os = "linux")))]
mod clock;
mod pipes;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(all(unix, not(target_os = "linux")))]
pub(super) use self::clock::cpu_time;
pub(super) use self::pipes::{Child, ChildPipes, ControlPipe, ErrorPipe, ReplyPipe, RequestPipe};
#[cfg(any(windows, target_os = "linux"))]
pub(super) use self::system::cpu_time;
pub(super) use self::system::{
    describe_exit, init, is_cpu_limit_exit, limit_cpu_time, limit_memory, limit_run,
    lower_priority, open_pipes, pause, resume, start,
};
#[cfg(unix)]
use self::unix as system;
#[cfg(target_os = "linux")]
pub(super) use self::unix::lower_thread_priority;
#[cfg(windows)]
use self::windows as system;

//! Slot processes on Unix. A slot's stderr is a socket, which carries control commands to the slot
//! and error output back.

#[cfg(target_os = "linux")]
use std::ffi::CString;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd as _, OwnedFd, RawFd};
use std::os::unix::net;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::resource::{Resource, UsageWho, getrlimit, getrusage, setrlimit};
use nix::sys::signal::{SigSet, Signal, kill};
#[cfg(target_os = "linux")]
use nix::time::ClockId;
use nix::unistd::Pid;
use tokio::net::UnixStream;
use tokio::process::Command;

use super::pipes::{Child, ChildPipes, Spawned};
use crate::isolation::StartAttempt;
use crate::slots::command::{RunSpec, SlotCommand};

/// The lowest priority.
const NICE_MAX: i32 = 19;

/// The margin between the CPU time limit that the worker enforces and the kernel's limit.
const CPU_LIMIT_SLACK: Duration = Duration::from_secs(5);

/// The name of a slot in process lists, whatever the path of its executable.
const NAME: &str = "manyhands";

/// The folder that lists this process's file descriptors.
const FD_FOLDER: &str = if cfg!(target_os = "linux") { "/proc/self/fd" } else { "/dev/fd" };

/// Starts a slot without a shell or an environment, and with only two pipes and a socket open.
///
/// The slot leads its own process group, so terminal signals reach only the worker, which can then
/// drain it. It exits when its input closes. A stopped slot cannot notice that, so on Linux the
/// kernel kills it with the worker ([`init`]). Other systems resume an orphaned process group that
/// is stopped, but miss a slot that is only about to stop when the worker dies.
pub(in crate::slots) async fn start(
    command: &SlotCommand,
    _: &StartAttempt,
) -> io::Result<Spawned> {
    let (worker_end, slot_end) = net::UnixStream::pair()?;
    worker_end.set_nonblocking(true)?;
    let mut child = Command::new(&command.program)
        .arg0(NAME)
        .args(&command.args)
        .env_clear()
        .current_dir("/")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(OwnedFd::from(slot_end))
        .process_group(0)
        .kill_on_drop(true)
        .spawn()?;
    let (stderr, control_pipe) = UnixStream::from_std(worker_end)?.into_split();
    let (Some(request_pipe), Some(reply_pipe)) = (child.stdin.take(), child.stdout.take()) else {
        return Err(io::Error::other("the process has no stdin or stdout pipe"));
    };
    Ok(Spawned { child, request_pipe, reply_pipe, control_pipe, stderr })
}

/// Does nothing, because on Unix a slot sets its own limits.
pub(in crate::slots) fn limit_run(_child: &Child, _spec: &RunSpec) {}

/// Opens the slot's ends of the pipes. Called in the slot.
pub(in crate::slots) fn open_pipes() -> io::Result<ChildPipes> {
    Ok(ChildPipes {
        request_pipe: File::from(io::stdin().as_fd().try_clone_to_owned()?),
        reply_pipe: File::from(io::stdout().as_fd().try_clone_to_owned()?),
        control_pipe: File::from(io::stderr().as_fd().try_clone_to_owned()?),
    })
}

/// Returns the child's total CPU time, or `None` if it has exited.
#[cfg(target_os = "linux")]
pub(in crate::slots) fn cpu_time(child: &Child) -> Option<Duration> {
    ClockId::pid_cpu_clock_id(pid(child)?).and_then(ClockId::now).ok().map(Duration::from)
}

pub(in crate::slots) fn pause(child: &Child) {
    signal(child, Signal::SIGSTOP);
}

pub(in crate::slots) fn resume(child: &Child) {
    signal(child, Signal::SIGCONT);
}

fn signal(child: &Child, signal: Signal) {
    // A child keeps its pid until it is reaped, so this cannot signal another process.
    let Some(pid) = pid(child) else { return };
    // An error means that the child has exited, which the caller is about to notice.
    _ = kill(pid, signal);
}

fn pid(child: &Child) -> Option<Pid> {
    child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw)
}

pub(in crate::slots) fn describe_exit(status: ExitStatus) -> Option<String> {
    let Some(signal) = status.signal() else {
        return status.code().map(|code| format!("the program's process exited with code {code}"));
    };
    let name = Signal::try_from(signal).map_or("unknown", Signal::as_str);
    Some(format!("the program's process was killed by signal {signal} ({name})"))
}

/// Whether the kernel killed the process for exceeding the limit set by [`limit_cpu_time`].
pub(in crate::slots) fn is_cpu_limit_exit(status: ExitStatus) -> bool {
    status.signal() == Some(Signal::SIGXCPU as i32)
}

/// The first step in a new slot. Ties its lifetime to the worker, closes inherited descriptors,
/// disables core dumps, and makes the OOM killer prefer it to the owner's programs.
pub(in crate::slots) fn init() -> io::Result<()> {
    // This fires when the parent *thread* exits. A worker's threads last as long as the worker.
    #[cfg(target_os = "linux")]
    nix::sys::prctl::set_pdeathsig(Signal::SIGKILL)?;
    #[cfg(target_os = "linux")]
    nix::sys::prctl::set_name(&CString::new(NAME)?)?;
    close_inherited()?;
    block_shutdown_signals()?;
    setrlimit(Resource::RLIMIT_CORE, 0, 0)?;
    #[cfg(target_os = "linux")]
    std::fs::write("/proc/self/oom_score_adj", "1000")?;
    Ok(())
}

/// Blocks the signals that request a shutdown. A cluster scheduler sends them to every process of a
/// job, which would kill a slot before it can checkpoint. The worker handles them instead.
fn block_shutdown_signals() -> io::Result<()> {
    let signals = [Signal::SIGTERM, Signal::SIGINT, Signal::SIGUSR1, Signal::SIGUSR2];
    Ok(SigSet::from_iter(signals).thread_block()?)
}

/// Called in the slot while it has only one thread, so that later threads inherit the priority.
pub(in crate::slots) fn lower_priority() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    crate::slots::autogroup::renice_session(NICE_MAX);
    lower_thread_priority()
}

/// On Linux, this affects only the calling thread and what it starts.
pub(in crate::slots) fn lower_thread_priority() -> io::Result<()> {
    set_idle_class();
    Ok(rustix::process::setpriority_process(None, NICE_MAX)?)
}

/// Requests `SCHED_IDLE`. If that fails, the nice value still applies.
#[cfg(target_os = "linux")]
fn set_idle_class() {
    use thread_priority::{
        NormalThreadSchedulePolicy, ThreadPriority, ThreadSchedulePolicy,
        set_thread_priority_and_policy, thread_native_id,
    };
    let idle = ThreadSchedulePolicy::Normal(NormalThreadSchedulePolicy::Idle);
    // This also resets the nice value to 0, which fails if it was higher. The class is still set.
    drop(set_thread_priority_and_policy(thread_native_id(), ThreadPriority::Min, idle));
}

#[cfg(not(target_os = "linux"))]
fn set_idle_class() {}

/// Closes the descriptors that the worker inherited from its parent and leaked to the slot.
fn close_inherited() -> io::Result<()> {
    let mut descriptors = Vec::new();
    for entry in std::fs::read_dir(FD_FOLDER)? {
        descriptors.extend(entry?.file_name().to_str().and_then(|name| name.parse::<RawFd>().ok()));
    }
    for descriptor in descriptors.into_iter().filter(|fd| *fd > 2) {
        match nix::unistd::close(descriptor) {
            // One of the descriptors was the directory listing, which is already closed.
            Ok(()) | Err(Errno::EBADF) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Limits the slot's private memory while it compiles. Reserved address space does not count.
pub(in crate::slots) fn limit_memory(bytes: u64) -> io::Result<()> {
    // macOS counts the whole address space, which is hundreds of gigabytes from the start, and
    // refuses a lower limit with EINVAL.
    if cfg!(target_os = "macos") {
        return Ok(());
    }
    let (_, hard) = getrlimit(Resource::RLIMIT_DATA)?;
    Ok(setrlimit(Resource::RLIMIT_DATA, bytes.min(hard), hard)?)
}

/// Sets the kernel's CPU time limit slightly above `limit`, in case the worker fails to enforce it.
/// Called in the slot before each run.
pub(in crate::slots) fn limit_cpu_time(limit: Duration) -> io::Result<()> {
    let usage = getrusage(UsageWho::RUSAGE_SELF)?;
    let used_s = usage.user_time().tv_sec() + usage.system_time().tv_sec();
    let used = Duration::from_secs(u64::try_from(used_s).unwrap_or(0));
    let limit = used.saturating_add(limit).saturating_add(CPU_LIMIT_SLACK);
    let (_, hard) = getrlimit(Resource::RLIMIT_CPU)?;
    Ok(setrlimit(Resource::RLIMIT_CPU, limit.as_secs().saturating_add(1).min(hard), hard)?)
}

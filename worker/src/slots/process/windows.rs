//! Slot processes on Windows.
//!
//! A slot has four one-way pipes, because Windows blocks a write to a pipe end that is being read.
//! It has no console, so Ctrl-C reaches only the worker, which then drains the slot. Its job object
//! kills it when the worker dies, even while it is suspended.

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::windows::io::{AsHandle as _, AsRawHandle as _};
use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use manyhands_os::command_line;
use manyhands_os::windows::job::Job;
use manyhands_os::windows::pipe::{self, Direction};
use manyhands_os::windows::process::{self, Launch, Process};
use manyhands_sandbox::FILE_BYTES_MAX;
use tokio::net::windows::named_pipe::NamedPipeServer;

use super::pipes::{Child, ChildPipes, Spawned};
use crate::isolation::StartAttempt;
use crate::slots::command::{RunSpec, SlotCommand};

/// The environment variable with the number of the control pipe's handle.
const CONTROL_PIPE: &str = "MANYHANDS_CONTROL_PIPE";

/// Winsock needs the first variable, and starting a process in a container needs the second.
const ENV_VARS: [&str; 2] = ["SystemRoot", "LOCALAPPDATA"];

/// Memory for the engine, cached modules and inputs, and the copy of a checkpoint.
const OVERHEAD_BYTES: u64 = 2 << 30;

/// Starts a slot with nothing but its pipes and a minimal environment.
pub(in crate::slots) async fn start(
    command: &SlotCommand,
    attempt: &StartAttempt,
) -> io::Result<Spawned> {
    let (request_pipe, input) = connected_pipe(Direction::ToChild).await?;
    let (reply_pipe, output) = connected_pipe(Direction::FromChild).await?;
    let (stderr, error) = connected_pipe(Direction::FromChild).await?;
    let (control_pipe, control) = connected_pipe(Direction::ToChild).await?;
    let child = spawn(command, attempt, &[input, output, error, control])?;
    Ok(Spawned { child, request_pipe, reply_pipe, control_pipe, stderr })
}

fn spawn(
    command: &SlotCommand,
    attempt: &StartAttempt,
    handles: &[File; 4],
) -> io::Result<Process> {
    let inherited = ENV_VARS.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
    let mut environment: Vec<(&str, OsString)> = inherited.chain(attempt.environment()).collect();
    environment.push((CONTROL_PIPE, handles[3].as_raw_handle().addr().to_string().into()));
    let args = command.args.iter().map(OsString::as_os_str);
    let words = [command.program.as_os_str()].into_iter().chain(args);
    let words: Vec<_> = words.map(|word| word.to_string_lossy()).collect();
    let container =
        attempt.container(&command.program, command.allowed_paths(), &command.compiled_folder)?;
    // Every container may read this folder.
    let folder = std::env::var_os("SystemRoot").unwrap_or_else(|| r"\".into());
    let launch = Launch {
        command_line: &command_line::join(&words),
        environment: &environment,
        folder: Path::new(&folder),
        handles,
        container: container.as_ref(),
    };
    let job = Job::new()?;
    job.limit(OVERHEAD_BYTES)?;
    let child = Process::spawn(&launch, job)?;
    // A nested job may refuse this. The slot reports what is in force.
    drop(child.job().deny_desktop());
    Ok(child)
}

/// Creates a connected pipe with an unguessable name.
async fn connected_pipe(direction: Direction) -> io::Result<(NamedPipeServer, File)> {
    let mut secret = [0; 16];
    getrandom::fill(&mut secret).map_err(|error| io::Error::other(error.to_string()))?;
    let name = format!(r"\\.\pipe\manyhands-slot-{:032x}", u128::from_le_bytes(secret));
    let (server, client) = pipe::pair(&name, direction)?;
    server.connect().await.map(|()| (server, client))
}

/// Sets the memory limit for the next run. The sandbox enforces the exact limits; this one bounds
/// an escaped guest. It is generous, because a growing buffer briefly exists twice.
pub(in crate::slots) fn limit_run(child: &Child, spec: &RunSpec) {
    let limits = &spec.limits;
    let guest = [limits.memory_bytes, limits.output_bytes, limits.scratch_bytes];
    let inputs = if spec.inputs.is_empty() { 0 } else { FILE_BYTES_MAX };
    let compiler = spec.compile.map_or(0, |limits| limits.memory_bytes);
    let parts = [guest, guest, [inputs, compiler, OVERHEAD_BYTES]];
    let total = parts.into_iter().flatten().fold(0, u64::saturating_add);
    if let Err(error) = child.job().limit(total) {
        tracing::warn!(%error, "cannot change a slot's memory limit");
    }
}

/// Opens the slot's ends of the pipes. Called in the slot.
pub(in crate::slots) fn open_pipes() -> io::Result<ChildPipes> {
    Ok(ChildPipes {
        request_pipe: File::from(io::stdin().as_handle().try_clone_to_owned()?),
        reply_pipe: File::from(io::stdout().as_handle().try_clone_to_owned()?),
        control_pipe: process::take_inherited(CONTROL_PIPE)?,
    })
}

pub(in crate::slots) fn cpu_time(child: &Child) -> Option<Duration> {
    child.cpu_time()
}

pub(in crate::slots) fn pause(child: &Child) {
    // Windows counts suspensions, and one resume must undo any number of pauses.
    child.resume();
    child.suspend();
}

pub(in crate::slots) fn resume(child: &Child) {
    child.resume();
}

pub(in crate::slots) fn describe_exit(status: ExitStatus) -> Option<String> {
    // CPU exceptions also appear as exit codes, such as 0xc0000005.
    status.code().map(|code| format!("the program's process exited with code {code} ({code:#x})"))
}

/// Always false, because Windows enforces no CPU time limit. See [`limit_cpu_time`].
pub(in crate::slots) fn is_cpu_limit_exit(_status: ExitStatus) -> bool {
    false
}

/// Does nothing, because the worker configures the process before starting it.
pub(in crate::slots) fn init() -> io::Result<()> {
    Ok(())
}

pub(in crate::slots) fn lower_priority() -> io::Result<()> {
    process::lower_priority()
}

/// Does nothing, because the worker sets this limit. See [`limit_run`].
pub(in crate::slots) fn limit_memory(_bytes: u64) -> io::Result<()> {
    Ok(())
}

/// Does nothing, because the worker enforces this limit and the slot cannot outlive it.
pub(in crate::slots) fn limit_cpu_time(_limit: Duration) -> io::Result<()> {
    Ok(())
}

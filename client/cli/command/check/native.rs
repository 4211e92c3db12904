//! Runs the scientist's native build on a unit, within the job's limits. The program is trusted:
//! the scratch folder prevents accidents, but is not a sandbox.

use std::env;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use manyhands_console::failure::Failure;
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::Manifest;
use manyhands_os::advice;
use manyhands_worker::sandbox::{Limits, Unit, environment};
use tokio::io::AsyncReadExt as _;
use tokio::process::{Child, ChildStderr, Command};

use super::boinc;
use super::scratch::{Outputs, Scratch};

/// The only variables that the program inherits. They list folders that it may need to start.
const INHERITED: [&str; 5] =
    ["PATH", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH", "DYLD_FALLBACK_LIBRARY_PATH", "SystemRoot"];

/// Shortest time between two checks of the limits.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long to wait for the end of standard error, which a detached process may hold open.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// An executable file.
pub(super) struct NativeProgram {
    /// Absolute, as the program runs in another folder.
    pub(super) path: PathBuf,
}

pub(super) struct NativeRun {
    /// How it failed, as in "exited with code 3". `None` if it succeeded.
    pub(super) failure: Option<String>,
    pub(super) exit_code: Option<i32>,
    pub(super) outputs: Outputs,
    /// The end of its standard error.
    pub(super) log: String,
    pub(super) cpu: Duration,
}

impl NativeProgram {
    /// Looks for a bare name in the current folder, then on `PATH`.
    pub(super) fn find(name: &Path) -> Result<Self, Failure> {
        let is_bare = name.parent() == Some(Path::new(""));
        let search = env::var_os("PATH").filter(|_| is_bare).unwrap_or_default();
        let on_path = env::split_paths(&search).map(|folder| folder.join(name));
        let mut candidates = std::iter::once(name.to_owned()).chain(on_path).flat_map(|path| {
            let with_extension = path.with_added_extension(env::consts::EXE_EXTENSION);
            [path, with_extension]
        });
        let option = format!("`--native {}`", name.display());
        let invalid = |problem: &str| Failure::bad_input(format!("{option}: {problem}"));
        let Some(path) = candidates.find(|path| path.is_file()) else {
            return Err(invalid(match (name.is_dir(), is_bare) {
                (true, _) => "this is a folder",
                (false, true) => "no such program in the current folder or on PATH",
                (false, false) => "no such file",
            })
            .hint("pass only the executable; its arguments come from the job file"));
        };
        let mut magic = [0; 4];
        if File::open(&path).and_then(|mut file| file.read_exact(&mut magic)).is_ok()
            && magic == *b"\0asm"
        {
            return Err(invalid("this is a WebAssembly module")
                .hint("build the same source with a native compiler, such as gcc"));
        }
        #[cfg(unix)]
        if nix::unistd::access(&path, nix::unistd::AccessFlags::X_OK).is_err() {
            return Err(invalid("the file is not executable"));
        }
        Ok(Self { path: std::path::absolute(path)? })
    }

    /// Runs `unit` in a new scratch folder, with further `variables`. Dropping the future kills the
    /// program.
    pub(super) async fn run(
        &self,
        unit: &Unit,
        job: &Manifest,
        uses_boinc: bool,
        variables: &[(&str, &str)],
    ) -> Result<NativeRun, Failure> {
        let scratch_error = |error: io::Error| {
            Failure::failed(format!("cannot use the scratch folder: {}", advice::file(&error)))
        };
        let scratch = Scratch::new(unit, patterns(unit, job)).map_err(scratch_error)?;
        for (name, bytes) in uses_boinc.then(|| boinc::client_files(unit)).into_iter().flatten() {
            scratch.add_input(name, &bytes).map_err(scratch_error)?;
        }
        let mut command = self.command(unit, job, &scratch).map_err(scratch_error)?;
        command.envs(variables.iter().copied());
        let cpu_before = children_cpu();
        let started = Instant::now();
        let mut process = Process::spawn(&mut command).map_err(|error| {
            Failure::bad_input(format!("cannot start {}: {error}", self.path.display()))
                .hint("it must be built for this machine, or be a script with a valid `#!` line")
        })?;
        let status = process.supervise(&scratch, &unit.limits).await?;
        let cpu =
            children_cpu().zip(cpu_before).map(|(after, before)| after.saturating_sub(before));
        let outputs = match status {
            Ok(_) => scratch.outputs(|name| keeps(unit, job, name), unit.limits.output_bytes),
            Err(_) => Ok(None),
        };
        let outputs = outputs.map_err(scratch_error)?;
        let exit_code = status.as_ref().ok().and_then(ExitStatus::code);
        let failure = match (status, exit_code) {
            (Err(limit), _) => Some(limit),
            _ if outputs.is_none() => Some(output_limit(&unit.limits)),
            (_, Some(code)) if is_success(code, unit) => None,
            (_, Some(code)) => Some(format!("exited with code {code}")),
            (Ok(status), None) => Some(format!("was killed by {status}").replace(": ", " ")),
        };
        let log = scratch.unmap(std::mem::take(&mut process.log));
        Ok(NativeRun {
            failure,
            exit_code,
            outputs: outputs.unwrap_or_default(),
            log: String::from_utf8_lossy(&log).into_owned(),
            cpu: cpu.unwrap_or_else(|| started.elapsed()),
        })
    }

    fn command(&self, unit: &Unit, job: &Manifest, scratch: &Scratch) -> io::Result<Command> {
        let map = |text: &str| scratch.map(text, |path| keeps(unit, job, path));
        let mut command = Command::new(&self.path);
        command.args(unit.args.iter().skip(1).map(|argument| map(argument)));
        // The sandbox has one CPU.
        command.env_clear().env("OMP_NUM_THREADS", "1");
        let variables = unit.environment().map_or_else(|| environment([]), |it| it.env.clone());
        for (name, value) in variables.iter().filter_map(|variable| variable.split_once('=')) {
            command.env(name, map(value));
        }
        command.envs(INHERITED.iter().filter_map(|name| Some((name, absolute_folders(name)?))));
        command.env("PWD", scratch.working_folder()).current_dir(scratch.working_folder());
        command.stdin(scratch.stdin()?).stdout(scratch.stdout()?).stderr(Stdio::piped());
        #[cfg(unix)]
        command.arg0(manyhands_worker::guest::PROGRAM_NAME).process_group(0);
        Ok(command)
    }
}

/// The list of folders in the variable `name`, made valid for any working folder.
fn absolute_folders(name: &str) -> Option<OsString> {
    let current_dir = env::current_dir().ok()?;
    let list = env::var_os(name)?;
    env::join_paths(env::split_paths(&list).map(|folder| current_dir.join(folder))).ok()
}

/// Whether `code` is 0 or among the numbers in the job's `MANYHANDS_SUCCESS`.
fn is_success(code: i32, unit: &Unit) -> bool {
    let variables = unit.environment().into_iter().flat_map(|environment| &environment.env);
    let lists = variables.filter_map(|variable| variable.strip_prefix("MANYHANDS_SUCCESS="));
    let mut numbers = lists.flat_map(|list| list.split(|it: char| !it.is_ascii_digit()));
    code == 0 || numbers.any(|number| number.parse() == Ok(code))
}

fn output_limit(limits: &Limits) -> String {
    format!("wrote more than `limits.output` allows ({})", Size(limits.output_bytes))
}

/// A running program and its descendants, which are killed when it is dropped.
struct Process {
    child: Child,
    /// The id of its process group, until that has been killed.
    group: Option<u32>,
    stderr: Option<ChildStderr>,
    log: Vec<u8>,
}

impl Process {
    fn spawn(command: &mut Command) -> io::Result<Self> {
        let mut child = command.spawn()?;
        Ok(Self { group: child.id(), stderr: child.stderr.take(), child, log: Vec::new() })
    }

    /// Waits for the exit status, or kills the program and returns which limit it exceeded.
    async fn supervise(
        &mut self,
        scratch: &Scratch,
        limits: &Limits,
    ) -> io::Result<Result<ExitStatus, String>> {
        let started = Instant::now();
        let log_bytes = limits.log_bytes as usize;
        let mut next_poll = started + POLL_INTERVAL;
        let status = loop {
            tokio::select! {
                status = self.child.wait() => break Ok(status?),
                () = read_log(&mut self.stderr, &mut self.log, log_bytes),
                    if self.stderr.is_some() => {}
                () = tokio::time::sleep_until(next_poll.into()) => {
                    let before = Instant::now();
                    if let Some(limit) = exceeded_limit(scratch, limits, started.elapsed()) {
                        break Err(limit);
                    }
                    // Measuring a large folder must not compete with the program.
                    next_poll = Instant::now() + POLL_INTERVAL.max(before.elapsed() * 10);
                }
            }
        };
        self.kill();
        self.child.wait().await?;
        let drain = async {
            while self.stderr.is_some() {
                read_log(&mut self.stderr, &mut self.log, log_bytes).await;
            }
        };
        tokio::time::timeout(DRAIN_TIMEOUT, drain).await.unwrap_or_default();
        Ok(status)
    }

    /// Killing fails only if the processes have already ended.
    fn kill(&mut self) {
        #[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has process groups"))]
        let Some(group) = self.group.take() else { return };
        #[cfg(unix)]
        {
            use nix::sys::signal::{Signal, killpg};
            let group = nix::unistd::Pid::from_raw(group.cast_signed());
            killpg(group, Signal::SIGKILL).unwrap_or_default();
        }
        drop(self.child.start_kill());
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The patterns of a unit's outputs, with their placeholders filled.
fn patterns<'a>(unit: &'a Unit, job: &'a Manifest) -> &'a [String] {
    unit.environment().map_or(&job.draft().outputs, |environment| &environment.outputs)
}

fn keeps(unit: &Unit, job: &Manifest, path: &str) -> bool {
    patterns(unit, job).iter().any(|pattern| job.pattern_matches(pattern, path))
}

/// Reads once from `stderr`, keeps the last `bytes_max` in `log`, and closes `stderr` at its end.
async fn read_log(stderr: &mut Option<ChildStderr>, log: &mut Vec<u8>, bytes_max: usize) {
    let Some(pipe) = stderr else { return };
    log.reserve(64 << 10);
    if !matches!(pipe.read_buf(log).await, Ok(1..)) {
        *stderr = None;
    }
    log.drain(..log.len().saturating_sub(bytes_max));
}

/// Returns the limit that a program has exceeded. Uses wall time, to stop deadlocked programs too.
fn exceeded_limit(scratch: &Scratch, limits: &Limits, elapsed: Duration) -> Option<String> {
    let usage = scratch.usage(limits.files.into());
    if elapsed > Duration::from_millis(limits.cpu_ms) {
        Some(format!("ran longer than `limits.cpu` allows ({})", Span(limits.cpu_ms)))
    } else if usage.stdout_bytes > limits.output_bytes
        || usage.stdout_bytes + usage.file_bytes > limits.output_bytes + limits.scratch_bytes
    {
        Some(output_limit(limits))
    } else {
        (usage.files > limits.files.into()).then(|| format!("wrote over {} files", limits.files))
    }
}

/// CPU time of all child processes that have been waited for.
#[cfg(unix)]
fn children_cpu() -> Option<Duration> {
    use nix::sys::resource::{UsageWho, getrusage};
    use nix::sys::time::TimeValLike as _;

    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).ok()?;
    let micros = (usage.user_time() + usage.system_time()).num_microseconds();
    u64::try_from(micros).ok().map(Duration::from_micros)
}

/// Other systems use wall time instead.
#[cfg(not(unix))]
fn children_cpu() -> Option<Duration> {
    None
}

//! The worker's side of a container: starts it, controls it, and turns its end into a report.

use std::collections::BTreeSet;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{fs, io};

use futures_util::{SinkExt as _, StreamExt as _};
use manyhands_core::base::size::Size;
use manyhands_core::internal::{Isa, NativeApp};
use manyhands_image::remove_tree;
use manyhands_os::advice;
use manyhands_sandbox::{
    AppError, AppErrorKind, HostError, HostErrorKind, Limit, Limits, Outcome, RunReport, Usage,
};
use serde::Serialize;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::UnixStream;
use tokio::process::Child;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_util::codec::{Framed, LinesCodec};

use super::cpus::{self, CpuClaim};
use super::launcher::{Launcher, Mounts};
use super::messages::{
    End, Ended, Launch, MESSAGE_BYTES_MAX, Reply, Request, Resource, TASKS_BACKSTOP, TASKS_MAX,
    UnitLimits,
};
use super::{layout, scratch, self_test};
use crate::cache::blocking;
use crate::slots::cgroup::UnitCgroup;
use crate::slots::command::{InputFile, Priority};
use crate::slots::native::spec::{Control, NativeSpec, RunnerOptions, Unavailable, without_noise};
use crate::slots::run::SlotEvent;

/// How long an init may take to end its processes, before it is killed with them.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

/// The end of standard error that a failure's message has.
const LOG_TAIL_BYTES: usize = 3_000;

type Channel = Framed<UnixStream, LinesCodec>;

/// Runs native units. It exists only if a test container had every layer of isolation.
#[derive(Debug)]
pub struct Runner {
    options: RunnerOptions,
    launcher: Launcher,
    /// This machine's `/proc/cpuinfo`, which is slow to read.
    cpuinfo: String,
    /// The sizes of units whose CPUs are described in the folder.
    described: Mutex<BTreeSet<NativeApp>>,
}

impl Runner {
    /// Prepares the folder, and tests the isolation.
    ///
    /// # Errors
    /// If bubblewrap, user namespaces, Landlock or seccomp are missing. There is no fallback.
    pub async fn open(options: RunnerOptions) -> Result<Self, Unavailable> {
        let bubblewrap = Launcher::find_bubblewrap().ok_or_else(|| {
            Unavailable(
                "`bwrap` is missing: install bubblewrap from the system or conda-forge".into(),
            )
        })?;
        let isa = Isa::from_name(std::env::consts::ARCH)
            .ok_or_else(|| Unavailable("only x86-64 and 64-bit Arm run native jobs".into()))?;
        let folder = options.folder.clone();
        let unusable =
            |error| Unavailable(format!("{}: {}", folder.display(), advice::file(&error)));
        let root = folder.join("empty");
        let create = || remove_tree(&folder).and_then(|()| layout::add_host_paths(&root));
        create().map_err(unusable)?;
        let launcher = Launcher::new(bubblewrap, &options.program, folder.join("init"));
        let (launcher, cpuinfo) =
            (launcher.await.map_err(unusable)?, fs::read_to_string("/proc/cpuinfo"));
        let runner = Self {
            options,
            launcher,
            cpuinfo: cpuinfo.unwrap_or_default(),
            described: Mutex::default(),
        };
        let test = NativeSpec {
            root,
            app: NativeApp { cores: 1, isa, is_pinned: false },
            args: Vec::new(),
            env: Default::default(),
            inputs: Vec::new(),
            outputs: Vec::new(),
            returns_stdout: false,
            limits: Limits::default(),
        };
        let (_control, control) = watch::channel(Control::Run);
        let message = match runner.run(test, 0, control, drop).await.map(|report| report.outcome) {
            Some(Outcome::Success(_)) => return Ok(runner),
            Some(Outcome::HostError(error)) => error.message,
            _ => "the test container was interrupted".to_owned(),
        };
        Err(Unavailable(self_test::explain(&message, &runner.launcher.bubblewrap)))
    }

    /// Runs a unit, and returns its report, or `None` if it was killed or the system interrupted
    /// it. Its large outputs are valid until the next run with this `slot`.
    pub async fn run(
        &self,
        spec: NativeSpec,
        slot: usize,
        control: watch::Receiver<Control>,
        on_event: impl Fn(SlotEvent),
    ) -> Option<RunReport> {
        let folder = self.options.folder.join(format!("slot-{slot}"));
        let scratch = folder.join("scratch");
        let (target, inputs) = (folder.clone(), spec.inputs.clone());
        let prepare = move || {
            remove_tree(&target).and_then(|()| scratch::prepare(&target.join("scratch"), &inputs))
        };
        let ended = match blocking(prepare).await {
            Ok(mounted) => {
                on_event(SlotEvent::Started { step: 0 });
                let unit = Container { spec: &spec, slot, control, claim: CpuClaim::default() };
                self.contain(unit, (&scratch, &mounted), &on_event).await
            }
            Err(error) => {
                Err(host_error(HostErrorKind::Input, "cannot prepare the inputs", &error))
            }
        };
        let limits = spec.limits;
        blocking(move || {
            let report = ended.map_or_else(
                |error| Some(RunReport::of_host_error(error)),
                |ended| report(ended, &limits, &folder),
            );
            if let Err(error) = remove_tree(&scratch) {
                tracing::warn!(%error, "cannot remove a unit's scratch folder");
            }
            report
        })
        .await
    }

    /// Runs the container until none of its processes is left.
    async fn contain(
        &self,
        mut unit: Container<'_>,
        (scratch, inputs): (&Path, &[(PathBuf, PathBuf)]),
        on_event: &impl Fn(SlotEvent),
    ) -> Result<Ended, HostError> {
        let cannot_start =
            |error| host_error(HostErrorKind::Slot, "cannot start a container", &error);
        let cpus = self.described_cpus(unit.spec.app).map_err(cannot_start)?;
        let limits = (unit.spec.limits.memory_bytes, TASKS_BACKSTOP);
        let create =
            |slots: &PathBuf| UnitCgroup::create(slots, unit.slot, self.options.priority, limits);
        let cgroup = self.options.cgroup.as_ref().map(create).transpose().map_err(cannot_start)?;
        let mounts = Mounts { root: &unit.spec.root, scratch, cpus: &cpus, inputs };
        let add = |pid| cgroup.as_ref().map_or(Ok(()), |cgroup| cgroup.add(pid));
        let (child, socket) = self.launcher.spawn(&mounts, add).await.map_err(cannot_start)?;
        let mut channel = Framed::new(socket, LinesCodec::new_with_max_length(MESSAGE_BYTES_MAX));
        let ended = unit.supervise(&mut channel, self.options.priority, on_event).await;
        drop(channel.get_mut().shutdown().await);
        let exit = wait_for_exit(child).await;
        match (ended, exit) {
            _ if *unit.control.borrow() == Control::Kill => Ok(Ended::bare(End::Interrupted)),
            (ended, _) if cgroup.as_ref().is_some_and(UnitCgroup::has_exceeded_memory) => {
                let end = End::Exceeded(Resource::Memory);
                Ok(Ended { end, ..ended.unwrap_or_else(|| Ended::bare(End::Interrupted)) })
            }
            (Some(ended), _) => Ok(ended),
            (None, None) => Ok(Ended::bare(End::Interrupted)),
            // The image may have been deleted, so this kind makes the worker load the job again.
            (None, Some(message)) => Err(HostError::new(HostErrorKind::Module, message)),
        }
    }

    /// The folder that describes the CPUs of such a unit.
    fn described_cpus(&self, app: NativeApp) -> io::Result<PathBuf> {
        let folder = self.options.folder.join(format!("cpus-{}-{}", app.cores, app.is_pinned));
        let mut described = self.described.lock().unwrap_or_else(PoisonError::into_inner);
        if !described.contains(&app) {
            cpus::describe(&folder, app, &self.cpuinfo)?;
            described.insert(app);
        }
        Ok(folder)
    }
}

/// A unit whose container is running.
struct Container<'a> {
    spec: &'a NativeSpec,
    slot: usize,
    control: watch::Receiver<Control>,
    claim: CpuClaim,
}

impl Container<'_> {
    /// Talks to the init until it has ended the unit, has failed, or must be killed.
    async fn supervise(
        &mut self,
        channel: &mut Channel,
        priority: Priority,
        on_event: &impl Fn(SlotEvent),
    ) -> Option<Ended> {
        let cores = self.spec.app.cores.into();
        self.claim.renew(cores, self.slot);
        send(channel, &self.launch(priority)).await;
        let mut applied = Control::Run;
        loop {
            let wanted = *self.control.borrow_and_update();
            match wanted {
                Control::Kill => return None,
                Control::Pause if applied != wanted => {
                    send(channel, &Request::Pause).await;
                    self.claim.release();
                }
                Control::Run if self.claim.renew(cores, self.slot) || applied != wanted => {
                    send(channel, &Request::Resume(self.claim.cpus())).await;
                }
                Control::Run | Control::Pause => {}
            }
            applied = wanted;
            tokio::select! {
                line = channel.next() => match serde_json::from_str(&line?.ok()?).ok()? {
                    Reply::Progress(cpu_ms) => {
                        on_event(SlotEvent::Progress { ppm: 0, cpu_ms, step: 0 });
                    }
                    Reply::Ended(ended) => return Some(ended),
                },
                changed = self.control.changed() => changed.ok()?,
            }
        }
    }

    fn launch(&self, priority: Priority) -> Launch {
        let NativeSpec { args, env, inputs, outputs, returns_stdout, limits, .. } = self.spec;
        let Limits { memory_bytes, scratch_bytes, output_bytes, log_bytes, cpu_ms, .. } = *limits;
        let paths = inputs.iter().map(|input| input.path.clone());
        Launch {
            args: args.clone(),
            env: env.clone(),
            inputs: paths.filter(|path| path != InputFile::STDIN).collect(),
            outputs: outputs.clone(),
            returns_stdout: *returns_stdout,
            limits: UnitLimits { memory_bytes, scratch_bytes, output_bytes, log_bytes, cpu_ms },
            is_idle: priority == Priority::Lowest,
            cpus: self.claim.cpus(),
        }
    }
}

/// A failure means that the init has exited, which the next read shows.
async fn send(channel: &mut Channel, message: &impl Serialize) {
    drop(channel.send(serde_json::to_string(message).unwrap_or_default()).await);
}

/// Reaps bubblewrap. Returns a description of its exit, or `None` if a signal ended it, as when the
/// machine shuts down.
async fn wait_for_exit(mut child: Child) -> Option<String> {
    if timeout(EXIT_TIMEOUT, child.wait()).await.is_err() {
        drop(child.start_kill());
    }
    let status = child.wait().await.ok()?;
    // Bubblewrap and the init hold this pipe, and the init ends last of all processes.
    let mut stderr = Vec::new();
    drop(child.stderr.take()?.take(2 << 10).read_to_end(&mut stderr).await);
    let cause = match String::from_utf8_lossy(&stderr).trim() {
        "" => status.to_string(),
        text => text.to_owned(),
    };
    status.signal().is_none().then(|| format!("the container failed: {cause}"))
}

fn host_error(kind: HostErrorKind, action: &str, error: &io::Error) -> HostError {
    let is_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
    let kind = if is_full { HostErrorKind::Disk } else { kind };
    HostError::new(kind, format!("{action}: {}", advice::describe(error)))
}

/// Builds the report, and moves the large outputs to the slot's `folder`.
fn report(
    Ended { end, usage, log, stdout_tail, left }: Ended,
    limits: &Limits,
    folder: &Path,
) -> Option<RunReport> {
    let failure = |kind, mut message: String| {
        let text = without_noise(&log);
        let tail =
            text[text.ceil_char_boundary(text.len().saturating_sub(LOG_TAIL_BYTES))..].trim();
        if !tail.is_empty() && !message.is_empty() {
            message = format!("{message}; standard error: {tail}");
        }
        Outcome::AppError(AppError { kind, message, memory_limit_bytes: None, stack: Vec::new() })
    };
    let host = |kind, message: &str| Outcome::HostError(HostError::new(kind, message));
    let outcome = match end {
        End::Success(files) => {
            match scratch::take_outputs(&folder.join("scratch"), files, folder) {
                Ok(outputs) => Outcome::Success(outputs),
                Err(error) => Outcome::HostError(host_error(
                    HostErrorKind::Slot,
                    "cannot take the outputs",
                    &error,
                )),
            }
        }
        End::Failed(code, message) => {
            failure(AppErrorKind::Exit(code.into()), message + hint(&log))
        }
        End::Exceeded(resource) => {
            let (limit, message) = describe(resource, limits);
            failure(AppErrorKind::Limit(limit), message)
        }
        End::Interrupted => return None,
        End::DiskFull => {
            host(HostErrorKind::Disk, "the disk with the scratch folders is almost full")
        }
        End::OutOfMemory => {
            host(HostErrorKind::Memory, "the system killed the program for lack of memory")
        }
        End::Broken(message) => host(HostErrorKind::Slot, &message),
    };
    let usage = Usage {
        cpu_ms: usage.cpu_ms,
        wall_ms: usage.wall_ms,
        memory_bytes_peak: usage.memory_bytes_peak,
        had_enough_memory: true,
        ..Usage::default()
    };
    let stdout_tail = if matches!(outcome, Outcome::AppError(_)) { stdout_tail } else { "".into() };
    Some(RunReport { outcome, usage, state_hash: None, log, stdout_tail, left })
}

/// Explains the messages with which bash fails to run a script.
fn hint(log: &str) -> &'static str {
    let causes = ["required file not found", "bad interpreter", "\\r'"];
    match causes.iter().any(|cause| log.contains(cause)) {
        true => {
            " (the image lacks the program in a script's `#!` line, or its lines end with CR LF)"
        }
        false => "",
    }
}

/// The kind and the text of an exceeded limit. The engine knows the text for CPU time.
fn describe(resource: Resource, limits: &Limits) -> (Limit, String) {
    let (limit, text) = match resource {
        Resource::CpuTime => return (Limit::CpuTime, String::new()),
        Resource::Memory => (
            Limit::Memory,
            format!(
                "{} of memory (raise `memory`, or use `manyhands retry --memory`)",
                Size(limits.memory_bytes)
            ),
        ),
        Resource::Scratch => (
            Limit::FileBytes,
            format!(
                "{} of scratch space (the host's `scratch` setting)",
                Size(limits.scratch_bytes)
            ),
        ),
        Resource::OutputBytes => (
            Limit::OutputBytes,
            format!("{} of outputs (raise `limits.output`)", Size(limits.output_bytes)),
        ),
        Resource::Files => {
            (Limit::Files, "a million files, in paths that Linux can open".to_owned())
        }
        Resource::OutputFiles => (Limit::Files, "999 output files (pack them with tar)".to_owned()),
        Resource::Tasks => (Limit::Files, format!("{TASKS_MAX} processes and threads")),
    };
    (limit, format!("the program exceeded its limit of {text}"))
}

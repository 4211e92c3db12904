//! Compiles large modules once per machine, before any unit of their jobs gets a slot.
//!
//! The compiler is a separate process, so the slots can compute other jobs meanwhile. It compiles
//! one module at a time with one thread per allowed core, at the slots' priority and within a
//! program's memory limit. All slots read the native code from a folder, also after a restart.
//!
//! It also *warms up* programs: it runs their initialisation and saves the memory as an *image*.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use manyhands_os::disk;
use manyhands_sandbox::{
    AppErrorKind, Content, GuestEnvironment, HostError, HostErrorKind, Limit, Outcome, Output,
    RunReport, eviction,
};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::memory::ProcessCell;
use super::slot_commands::SlotCommands;
use super::throttle::{DutyCycle, Throttle};
use crate::cache::blocking;
use crate::control::snapshot::Compiling;
use crate::isolation;
use crate::slots::{CompileLimits, InputFile, RunSpec, Slot, SlotEvent};

/// Smaller modules compile within seconds, so the first slot that runs one compiles it. This
/// requires that slots can write to the code cache.
const MODULE_BYTES_MIN: u64 = if isolation::CAN_NARROW { 2 << 20 } else { 0 };

/// Capacity of the request queue: the number of jobs that load concurrently.
const REQUESTS_MAX: usize = 4;

/// Assumed compile speed, in module bytes per CPU millisecond, until one has been measured.
const INITIAL_BYTES_PER_MS: u64 = 700;

/// Progress is only an estimate, so it never shows 100 %.
const PERCENT_MAX: u64 = 99;

/// How long a compiled module is assumed to stay cached. Checking takes a process and a hash of the
/// native code, which costs more than a short job. Slots verify the code that they load anyway.
const RECHECK_AFTER: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct Module {
    /// The job's name, for the status display.
    pub(super) job: String,
    pub(super) path: PathBuf,
    pub(super) digest: [u8; 32],
    pub(super) bytes: u64,
    /// The memory that the job requires, which covers compiling and warming up.
    pub(super) memory_bytes: u64,
    /// Set if the program warms up.
    pub(super) warm_up: Option<WarmUp>,
}

#[derive(Debug)]
pub(super) struct WarmUp {
    /// The input files common to all units of the job.
    pub(super) inputs: Vec<InputFile>,
    /// The program's memory limit.
    pub(super) memory_bytes: u64,
    /// Where to store the image.
    pub(super) image: PathBuf,
}

#[derive(Debug)]
struct Progress {
    status: Compiling,
    memory_bytes: u64,
    threads: usize,
}

#[derive(Debug)]
struct CompileRequest {
    module: Module,
    done: oneshot::Sender<Result<(), HostError>>,
}

/// Submits modules to the compiler.
#[derive(Clone, Debug)]
pub(super) struct CompilerHandle(mpsc::Sender<CompileRequest>);

impl CompilerHandle {
    /// Waits until the module is compiled. Returns immediately if slots can compile it quickly.
    pub(super) async fn compile(&self, module: Module) -> Result<(), HostError> {
        if (0..MODULE_BYTES_MIN).contains(&module.bytes) && module.warm_up.is_none() {
            return Ok(());
        }
        let (done, response) = oneshot::channel();
        // If the send fails, `done` is dropped and the receiver reports the error.
        drop(self.0.send(CompileRequest { module, done }).await);
        response.await.map_err(|closed| HostError::new(HostErrorKind::Slot, closed))?
    }
}

/// Owns the compiler's task.
#[derive(Debug)]
pub(super) struct Compiler {
    requests: mpsc::Sender<CompileRequest>,
    duty_cycle: watch::Sender<DutyCycle>,
    cores: watch::Sender<u32>,
    progress: watch::Receiver<Option<Progress>>,
    pub(super) process: ProcessCell,
    task: JoinSet<()>,
}

impl Compiler {
    /// Spawns the task. It starts a process for each module, and stops the process afterwards.
    pub(super) fn start(commands: SlotCommands, folder: PathBuf, memory_bytes: u64) -> Self {
        let (requests, queue) = mpsc::channel(REQUESTS_MAX);
        let (duty_cycle, duty_cycle_rx) = watch::channel(DutyCycle::FULL);
        let (progress_tx, progress) = watch::channel(None);
        let throttle = Throttle::new(duty_cycle_rx, 0);
        let bytes_per_ms = INITIAL_BYTES_PER_MS;
        let (cores, process) = (watch::Sender::new(0), ProcessCell::default());
        let state = CompilerTask {
            throttle,
            cores: cores.subscribe(),
            progress_tx,
            process: process.clone(),
            folder,
            limits: CompileLimits { memory_bytes, threads: 1 },
            bytes_per_ms,
            last: None,
        };
        let mut task = JoinSet::new();
        task.spawn(state.serve(commands, queue));
        Self { requests, duty_cycle, cores, progress, process, task }
    }

    pub(super) fn handle(&self) -> CompilerHandle {
        CompilerHandle(self.requests.clone())
    }

    /// The next module gets a thread for each of the allowed `cores`.
    pub(super) fn throttle(&self, duty_cycle: DutyCycle, cores: u32) {
        self.cores.send_if_modified(|current| std::mem::replace(current, cores) != cores);
        self.duty_cycle
            .send_if_modified(|current| std::mem::replace(current, duty_cycle) != duty_cycle);
    }

    /// The compilation in progress, if any.
    pub(super) fn progress(&self) -> Option<Compiling> {
        self.progress.borrow().as_ref().map(|it| it.status.clone())
    }

    /// The memory that the compilation in progress may need.
    pub(super) fn memory_bytes(&self) -> Option<u64> {
        self.progress.borrow().as_ref().map(|it| it.memory_bytes)
    }

    /// The threads of the compilation in progress.
    pub(super) fn threads(&self) -> Option<u32> {
        self.progress.borrow().as_ref().and_then(|it| u32::try_from(it.threads).ok())
    }

    pub(super) async fn shutdown(&mut self) {
        self.task.shutdown().await;
    }
}

struct Processes {
    /// On systems where a process cannot drop its write access to the code cache, only this process
    /// has that access, and it never runs a guest.
    writer: Option<Slot>,
    /// Compiles the module if necessary, and warms the program up.
    slot: Slot,
}

struct CompilerTask {
    throttle: Throttle,
    cores: watch::Receiver<u32>,
    progress_tx: watch::Sender<Option<Progress>>,
    process: ProcessCell,
    /// The process's output folder.
    folder: PathBuf,
    limits: CompileLimits,
    bytes_per_ms: u64,
    /// The module that was last compiled or found in the cache, and when.
    last: Option<([u8; 32], Instant)>,
}

impl CompilerTask {
    async fn serve(mut self, commands: SlotCommands, mut requests: mpsc::Receiver<CompileRequest>) {
        while let Some(CompileRequest { module, mut done }) = requests.recv().await {
            if self.is_ready(&module) {
                drop(done.send(Ok(())));
                continue;
            }
            let writer = || commands.slot(commands.current().compiled_folder);
            let mut processes = Processes {
                writer: (!isolation::CAN_NARROW).then(writer),
                slot: commands.slot(self.folder.clone()),
            };
            let outcome = tokio::select! {
                result = self.compile_and_warm(&mut processes, &module) => Some(result),
                // The request was cancelled.
                () = done.closed() => None,
            };
            self.progress_tx.send_replace(None);
            self.process.set(None);
            // Releasing the memory matters more than a faster start for the next module.
            drop(processes);
            self.last = matches!(outcome, Some(Ok(()))).then(|| (module.digest, Instant::now()));
            if let Some(WarmUp { image, .. }) = module.warm_up {
                blocking(move || touch_and_sweep(&image)).await;
            }
            if let Some(outcome) = outcome {
                drop(done.send(outcome));
            }
        }
    }

    /// Whether the module was checked recently, and its image exists if it needs one.
    fn is_ready(&self, module: &Module) -> bool {
        self.last.is_some_and(|(last, at)| last == module.digest && at.elapsed() < RECHECK_AFTER)
            && module.warm_up.as_ref().is_none_or(|it| eviction::touch(&it.image).is_ok())
    }

    async fn compile_and_warm(
        &mut self,
        processes: &mut Processes,
        module: &Module,
    ) -> Result<(), HostError> {
        if let Some(writer) = &mut processes.writer {
            self.compile(writer, module).await?;
            writer.stop_process();
            if module.warm_up.is_none() {
                return Ok(());
            }
        }
        self.compile(&mut processes.slot, module).await
    }

    async fn compile(&mut self, slot: &mut Slot, module: &Module) -> Result<(), HostError> {
        let Module { path, digest, bytes, .. } = module;
        self.limits.threads = self.cores.wait_for(|it| *it > 0).await.map_or(1, |it| *it as usize);
        let mut spec = RunSpec::compile(path.clone(), *digest, *bytes, self.limits);
        spec.output_folder.clone_from(&self.folder);
        if let Some(WarmUp { inputs, memory_bytes, image }) = &module.warm_up {
            (spec.inputs, spec.image) = (inputs.clone(), Some(image.clone()));
            spec.limits.memory_bytes = *memory_bytes;
            *spec.environment_mut() = Some(GuestEnvironment::default());
        }
        let mut run =
            slot.start(&spec).await.map_err(|error| HostError::new(HostErrorKind::Slot, error))?;
        let control = run.control();
        self.process.set(run.process_id());
        self.throttle.reset();
        self.publish_progress(module, 0);
        loop {
            let wakeup = tokio::select! {
                wakeup = run.wait() => wakeup,
                is_running = self.throttle.next_change() => {
                    if is_running { control.resume().await } else { control.pause().await }
                    continue;
                }
            };
            let killed = || HostError::new(HostErrorKind::Slot, "the compiler was killed");
            match run.react(wakeup.ok_or_else(killed)?).await {
                Some(SlotEvent::Progress { cpu_ms, .. }) => self.publish_progress(module, cpu_ms),
                Some(SlotEvent::Ended(report)) => return self.on_finished(module, report).await,
                Some(SlotEvent::Killed) => return Err(killed()),
                Some(
                    SlotEvent::Started { .. }
                    | SlotEvent::Preview(_)
                    | SlotEvent::Profile(_)
                    | SlotEvent::Checkpointed(_),
                )
                | None => {}
            }
        }
    }

    async fn on_finished(&mut self, module: &Module, report: RunReport) -> Result<(), HostError> {
        let cpu_ms = report.usage.cpu_ms;
        match report.outcome {
            Outcome::Success(outputs) => {
                if let (Some(warm_up), Some(output)) = (&module.warm_up, outputs.first()) {
                    install_image(output, &warm_up.image).await?;
                }
                // A short run was probably a cache hit, so it says nothing about compile speed.
                if cpu_ms > 1_000 {
                    self.bytes_per_ms = (module.bytes / cpu_ms).max(1);
                }
                Ok(())
            }
            Outcome::HostError(error) => Err(error),
            Outcome::AppError(error) => {
                let message = match error.kind {
                    AppErrorKind::Limit(Limit::CpuTime) => {
                        format!("compilation took more than {} s", cpu_ms / 1_000)
                    }
                    _ => error.to_string(),
                };
                Err(HostError::new(HostErrorKind::Module, message))
            }
            Outcome::Drained(_) | Outcome::Halted(_) => Err(HostError::new(
                HostErrorKind::Slot,
                "the compiler stopped before it had finished compiling the program",
            )),
        }
    }

    fn publish_progress(&self, module: &Module, cpu_ms: u64) {
        let bytes = self.bytes_per_ms.saturating_mul(cpu_ms);
        let percent = (bytes * 100 / module.bytes.max(1)).min(PERCENT_MAX);
        let about_percent = u8::try_from(percent).unwrap_or(u8::MAX);
        let status = Compiling { job: module.job.clone(), about_percent, cpu_ms };
        let (memory_bytes, threads) = (module.memory_bytes, self.limits.threads);
        self.progress_tx.send_replace(Some(Progress { status, memory_bytes, threads }));
    }
}

/// Moves a memory image to where slots look for it. Otherwise each slot would repeat the warm-up.
async fn install_image(output: &Output, image: &Path) -> Result<(), HostError> {
    let Content::File(path) = &output.content else { return Ok(()) };
    let path = path.clone();
    let image = image.to_owned();
    let result = blocking(move || move_file(&path, &image)).await;
    result.map_err(|error| HostError::new(HostErrorKind::Disk, error))
}

/// Moves a file atomically. A private grid's folder of images may be on another file system.
fn move_file(from: &Path, to: &Path) -> io::Result<()> {
    match (disk::adopt(from, to), to.parent()) {
        (Err(error), Some(folder)) if error.kind() == io::ErrorKind::CrossesDevices => {
            // With this suffix, a temporary file left by a crash is evicted like an image.
            let suffix = format!(".{}", eviction::IMAGE_EXTENSION);
            let mut copy = tempfile::NamedTempFile::with_suffix_in(suffix, folder)?;
            io::copy(&mut fs::File::open(from)?, copy.as_file_mut())?;
            disk::persist(copy.into_temp_path(), to)?;
            fs::remove_file(from)
        }
        (result, _) => result,
    }
}

/// Marks an image as the most recently used, and evicts older ones that exceed the budget.
fn touch_and_sweep(image: &Path) {
    // There is no image if the program failed to warm up.
    drop(eviction::touch(image));
    if let Some(Err(error)) = image.parent().map(eviction::sweep) {
        tracing::warn!(%error, "cannot delete old start-up snapshots of programs from the cache");
    }
}

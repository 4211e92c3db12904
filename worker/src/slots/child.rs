//! The main loop of a slot process: reads the worker's requests from stdin, runs one
//! replica at a time, and writes replies to stdout.
//!
//! Other slots execute the compiled code that this process caches on disk, so it may write that
//! cache only before its first guest runs. The worker starts a new process for each new module.
//!
//! The guest thread has a large stack. It reads requests, runs guests and replies, so a run
//! needs no thread switch. The main thread reads the control channel. The process exits when either
//! input closes, because that means that the worker has exited.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, BufReader, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::process::{self, ExitCode};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread;
use std::time::Duration;

use manyhands_proto::internal::{SlotReply, SlotReplyFrame, SlotRequest, SlotRequestFrame};
use manyhands_proto::slot::v1;
use manyhands_sandbox::internal::{DiskGate, FileAccess, request_disk_space, use_disk_gate};
use manyhands_sandbox::{
    CheckpointPlan, Content, Control, GUEST_THREAD_STACK_BYTES, HostError, HostErrorKind, Input,
    Outcome, Output, Program, Requests, RunEvent, RunReport, Sandbox, Unit, run_here,
};

use crate::disk_quota::FILE_OVERHEAD_BYTES;
use crate::isolation::{self, AllowedPaths, IsolationLayer};
use crate::slots::cache::SlotCache;
use crate::slots::command::{InputFile, RunSpec, TierMode};
use crate::slots::control_channel::ControlChannel;
use crate::slots::handshake::{self, Confinement};
use crate::slots::{frame, native, process as system, tier, wire};

/// The number of compiled modules that stay loaded.
const PROGRAMS_MAX: usize = 4;
/// Outputs up to this total size are sent inline. Above it, all outputs are written to files.
const INLINE_BYTES_MAX: u64 = 1 << 20;

/// The entry point of a slot process. Runs until standard input closes.
pub fn slot_main() -> ExitCode {
    if let Some(exit_code) = native::run_init() {
        return exit_code;
    }
    match serve() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The worker reads this after the slot exits. If the write fails, the worker is gone.
            drop(writeln!(io::stderr(), "slot: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn serve() -> io::Result<()> {
    system::init()?;
    // These are raw files, because `Stdout` is line-buffered.
    let system::ChildPipes { request_pipe, reply_pipe, mut control_pipe } = system::open_pipes()?;
    let mut request_pipe = BufReader::new(request_pipe);
    let reply_pipe = ReplyPipe(Arc::new(Mutex::new(reply_pipe)));
    let setup = match next_request(&mut request_pipe)? {
        Some(SlotRequest::Setup(setup)) => setup,
        Some(SlotRequest::Optimise(order)) => return tier::become_compiler(&order).map(drop),
        Some(_) => return Err(io::Error::other("bug: a program's process was not set up")),
        None => return Ok(()),
    };
    if setup.lowest_priority {
        system::lower_priority()?;
    }
    // No guest data has been read yet, and no other thread exists that isolation would miss.
    let (runner, layers) = match setup.optimised_module.is_empty() {
        true => Runner::isolated(&setup)?,
        false => Runner::sealed(&setup, &control_pipe)?,
    };
    let ready = handshake::ready_reply(std::env::consts::ARCH, &layers);
    let channel = Arc::new(ControlChannel::default());
    use_disk_gate(reply_pipe.clone().into_disk_gate(Arc::clone(&channel)));
    let (narrowed_tx, narrowed) = mpsc::channel();
    let (startup, narrowed_paths) = (Startup { ready, narrowed }, runner.narrowed_paths.clone());
    start_guest_thread(runner, startup, request_pipe, Arc::clone(&channel), reply_pipe.clone())?;
    // An escaped guest controls all threads, so each must give up write access to compiled code.
    // This thread never needs it, and the guest thread gives it up before its first guest.
    narrowed_paths.iter().try_for_each(isolation::narrow)?;
    narrowed_tx.send(()).map_err(io::Error::other)?;
    if let Some(report) = channel.listen(&mut control_pipe)? {
        reply_pipe.send(&wire::from_report(report))?;
    }
    // Exit without waiting for a running guest.
    process::exit(0)
}

/// The pipe to the worker. Both threads write to it.
#[derive(Clone)]
struct ReplyPipe(Arc<Mutex<File>>);

impl ReplyPipe {
    fn send(&self, reply: &SlotReplyFrame) -> io::Result<()> {
        frame::write(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner), reply)
    }

    /// Sends the samples of `program`, if it has any. They are only hints, so errors are ignored.
    fn send_profile(&self, program: &Program) {
        drop(program.take_profile().map(|profile| self.send(&wire::from_profile(&profile))));
    }

    fn into_disk_gate(self, channel: Arc<ControlChannel>) -> Box<DiskGate> {
        Box::new(move |bytes| {
            let request = SlotReplyFrame { note: Some(SlotReply::NeedsDiskBytes(bytes)) };
            !channel.has_disk_quota.load(Ordering::Relaxed)
                || self.send(&request).is_ok() && channel.wait_for_disk()
        })
    }

    fn into_event_sink(self, program: Program) -> Box<dyn FnMut(RunEvent) + Send> {
        Box::new(move |event| {
            if matches!(event, RunEvent::Progress { .. }) {
                self.send_profile(&program);
            }
            // If the worker has exited, the closed input stops this process.
            drop(self.send(&wire::from_event(event)));
        })
    }
}

/// The state that the guest thread needs to finish the handshake.
struct Startup {
    /// The first reply to send.
    ready: SlotReplyFrame,
    /// Signals that the main thread has narrowed its isolation.
    narrowed: mpsc::Receiver<()>,
}

fn start_guest_thread(
    runner: Runner,
    startup: Startup,
    mut request_pipe: BufReader<File>,
    channel: Arc<ControlChannel>,
    reply_pipe: ReplyPipe,
) -> io::Result<()> {
    let work = move || {
        let result = catch_unwind(AssertUnwindSafe(|| {
            startup.narrowed.recv().map_err(io::Error::other)?;
            reply_pipe.send(&startup.ready)?;
            run_all(runner, &mut request_pipe, &channel, &reply_pipe)
        }));
        if let Ok(Err(error)) = &result {
            drop(writeln!(io::stderr(), "slot: {error}"));
        }
        // The worker waits for this thread's replies, so the process must not outlive it.
        process::exit(if matches!(result, Ok(Ok(()))) { 0 } else { 101 })
    };
    let guest = thread::Builder::new().name("guest".to_owned());
    guest.stack_size(GUEST_THREAD_STACK_BYTES).spawn(work).map(drop)
}

fn run_all(
    mut runner: Runner,
    request_pipe: &mut BufReader<File>,
    channel: &ControlChannel,
    reply_pipe: &ReplyPipe,
) -> io::Result<()> {
    while let Some(request) = next_request(request_pipe)? {
        let SlotRequest::Run(run) = request else {
            return Err(io::Error::other("bug: a program's process was set up twice"));
        };
        let outdated = || io::Error::other("bug: a program's process got an outdated request");
        let requests = channel.requests(run.number).ok_or_else(outdated)?;
        channel.has_disk_quota.store(run.has_disk_quota, Ordering::Relaxed);
        let spec = wire::to_spec(*run).map_err(io::Error::other)?;
        let report = run_one(&mut runner, spec, requests, reply_pipe)
            .unwrap_or_else(RunReport::of_host_error);
        reply_pipe.send(&wire::from_report(report))?;
    }
    Ok(())
}

/// Waits for the next request. Returns `None` if the worker has closed the pipe.
fn next_request(request_pipe: &mut BufReader<File>) -> io::Result<Option<SlotRequest>> {
    let Some(request) = frame::read::<SlotRequestFrame>(request_pipe)? else { return Ok(None) };
    request
        .order
        .map(Some)
        .ok_or_else(|| io::Error::other("bug: the worker sent an unknown request"))
}

/// The guest thread's state, which persists between runs.
struct Runner {
    sandbox: Sandbox,
    /// Most recently used first.
    loaded: VecDeque<Program>,
    cache: SlotCache,
    /// The paths to which this thread narrows its access before its first guest.
    narrowed_paths: Option<AllowedPaths>,
    /// False if this process can write compiled code and cannot give up that access.
    runs_guests: bool,
}

impl Runner {
    /// Isolates this process for any program in wasmtime.
    fn isolated(setup: &v1::Setup) -> io::Result<(Self, Vec<IsolationLayer>)> {
        let Confinement { compiled_folder, initial, narrowed } = handshake::confinement(setup);
        let sandbox = Sandbox::new(Some(&compiled_folder)).map_err(io::Error::other)?;
        let layers = isolation::apply(&initial)?;
        let runs_guests = isolation::CAN_NARROW || !narrowed.writable.contains(&compiled_folder);
        let (loaded, cache, narrowed_paths) =
            (VecDeque::new(), SlotCache::default(), Some(narrowed));
        Ok((Self { sandbox, loaded, cache, narrowed_paths, runs_guests }, layers))
    }

    /// Seals this process for one program with optimised code.
    fn sealed(setup: &v1::Setup, control_pipe: &File) -> io::Result<(Self, Vec<IsolationLayer>)> {
        let (sandbox, program, layers) = tier::seal(setup, control_pipe)?;
        let (loaded, cache) = ([program].into(), SlotCache::default());
        Ok((Self { sandbox, loaded, cache, narrowed_paths: None, runs_guests: true }, layers))
    }

    fn load(&mut self, spec: &RunSpec) -> Result<Program, HostError> {
        let digest = &spec.module_digest;
        let index = self.loaded.iter().position(|program| program.digest() == digest);
        let mut program = match index.and_then(|index| self.loaded.remove(index)) {
            Some(program) => program,
            None => self.sandbox.load_prepared(digest, || fs::read(&spec.module_path))?,
        };
        program.set_sampled(spec.tier != TierMode::Off);
        self.loaded.truncate(PROGRAMS_MAX - 1);
        self.loaded.push_front(program.clone());
        if let Some(narrowed_paths) = self.narrowed_paths.take() {
            isolation::narrow(&narrowed_paths)
                .map_err(|e| HostError::new(HostErrorKind::Engine, e))?;
        }
        Ok(program)
    }
}

fn run_one(
    runner: &mut Runner,
    spec: RunSpec,
    requests: Arc<Requests>,
    reply_pipe: &ReplyPipe,
) -> Result<RunReport, HostError> {
    let engine_error = |error: io::Error| HostError::new(HostErrorKind::Engine, error);
    if let Some(limits) = spec.compile {
        system::limit_memory(limits.memory_bytes).map_err(engine_error)?;
        runner.sandbox.compile_on(limits.threads);
    }
    let program = runner.load(&spec)?;
    if !runner.runs_guests {
        let error = HostError::new(HostErrorKind::Slot, "bug: the compiler was told to run a unit");
        return spec.compile.map(|_| wire::empty_report(Outcome::Success(Vec::new()))).ok_or(error);
    }
    if spec.compile.is_some() {
        // From here on, the sandbox enforces the program's memory limit.
        system::limit_memory(u64::MAX).map_err(engine_error)?;
    }
    system::limit_cpu_time(Duration::from_millis(spec.limits.cpu_ms)).map_err(engine_error)?;
    let environment = spec.environment().cloned();
    let mut inputs = runner.cache.read_inputs(&spec.inputs)?;
    inputs.extend(spec.inline_inputs.into_iter().map(|(path, content)| Input::new(&path, content)));
    let stdin = inputs.extract_if(.., |input| input.path() == InputFile::STDIN).next();
    let interval = spec.checkpoint_interval;
    let unit = Unit {
        args: spec.args,
        stdin: stdin.map_or(spec.stdin, |input| input.bytes().clone()),
        inputs,
        seed: spec.seed,
        limits: spec.limits,
        furniture: environment,
    };
    let image = spec.image.as_deref();
    if spec.compile.is_some() {
        let image = runner.cache.write_image(&program, &unit, image, &spec.output_folder);
        return Ok(wire::empty_report(Outcome::Success(image.into_iter().collect())));
    }
    let is_new = spec.resume.is_none();
    let control = Control {
        requests,
        warm: if is_new { runner.cache.warm_image(&program, &unit, image) } else { None },
        checkpoints: spec.checkpoint_folder.map(|folder| CheckpointPlan { folder, interval }),
        resume: spec.resume,
        wants_state_hash: spec.wants_state_hash,
        halt: spec.halt,
        on_event: Some(reply_pipe.clone().into_event_sink(program.clone())),
    };
    let mut report = run_here(&program, unit, control);
    reply_pipe.send_profile(&program);
    if let Outcome::Success(outputs) = &mut report.outcome {
        move_to_files(outputs, &spec.output_folder).map_err(|error| {
            HostError::new(HostErrorKind::Disk, format!("cannot write output: {error}"))
        })?;
    }
    Ok(report)
}

/// Moves the outputs to files if they are too large to send inline.
fn move_to_files(outputs: &mut [Output], folder: &Path) -> io::Result<()> {
    let total: u64 = outputs.iter().map(|output| output.size_bytes).sum();
    if total <= INLINE_BYTES_MAX {
        return Ok(());
    }
    request_disk_space(total + FILE_OVERHEAD_BYTES * outputs.len() as u64)?;
    for (index, output) in outputs.iter_mut().enumerate() {
        // Files are numbered, so that no name from a guest reaches the host's file system.
        let path = folder.join(format!("output-{index}"));
        if let Content::Inline(bytes) = &mut output.content {
            FileAccess::Create.open(&path)?.write_all(&std::mem::take(bytes))?;
        }
        output.content = Content::File(path);
    }
    Ok(())
}

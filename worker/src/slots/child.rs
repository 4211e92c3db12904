//! The slot process: takes orders from standard input, runs replicas one after the other, and writes
//! notes to standard output.
//!
//! Before its first guest, and not after, a process may keep the code that it compiles, because other processes run
//! that as their own. Whoever wants a new module kept gives it to a new process (`slot`).
//!
//! A second thread, with a large stack, reads orders, runs guests and writes notes: from an order to its guest
//! and back no other thread is woken. The first one reads commands to a guest that is running (`control_channel`); they come by
//! a way of their own (`process`). When either input ends, the worker is gone, and this process with it.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, BufReader, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::process::{self, ExitCode};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

use manyhands_proto::slot::v1;

use super::InputFile;
use crate::sandbox::{
    CheckpointPlan, Content, Control, GUEST_THREAD_STACK_BYTES, HostError, HostErrorKind, Input,
    Outcome, Output, Program, Requests, RunReport, Sandbox, Unit, Usage, run_here,
};
use crate::slots::cache::SlotCache;
use crate::slots::command::RunSpec;
use crate::slots::control_channel::ControlChannel;
use crate::slots::{frame, process as system, setup, wire};
use crate::wall::{self, AllowedPaths};

/// Modules that a slot keeps compiled.
const PROGRAMS_MAX: usize = 4;
/// Outputs that travel in the message; beyond it, all go to files.
const INLINE_BYTES_MAX: u64 = 1 << 20;

/// The life of a slot process; ends when its standard input does.
#[must_use]
pub fn slot_main() -> ExitCode {
    match serve() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The worker reads this when the process has ended. Nothing can be done if it is gone.
            drop(writeln!(io::stderr(), "slot: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn serve() -> io::Result<()> {
    system::settle()?;
    // Files, because `Stdout` would look for line ends in what it writes.
    let system::Pipes { orders, notes, mut control_pipe } = system::pipes()?;
    let (mut orders, notes) = (BufReader::new(orders), Arc::new(notes));
    let confinement = match next_order(&mut orders)? {
        Some(v1::order::Order::Setup(setup)) => {
            setup::priority(&setup).take()?;
            setup::confinement(&setup)
        }
        Some(_) => return Err(io::Error::other("the first order must be the set-up")),
        None => return Ok(()),
    };
    let sandbox = Sandbox::new(Some(&confinement.compiled_folder)).map_err(io::Error::other)?;
    // Nothing of a guest has been read until here, and there is no other thread that would stay outside.
    let walls = wall::raise(&confinement.fresh)?;
    let ready = setup::ready(std::env::consts::ARCH, &walls);
    let channel = Arc::new(ControlChannel::default());
    let (narrowed, may_begin) = mpsc::channel();
    let (warm, cache) = (VecDeque::new(), SlotCache::default());
    let runs_guests =
        wall::CAN_NARROW || !confinement.used.writable.contains(&confinement.compiled_folder);
    let used = Some(confinement.used.clone());
    let programs = Programs { sandbox, warm, cache, used, runs_guests };
    let begin = Begin { ready, may_begin };
    start_guest_thread(programs, begin, orders, Arc::clone(&channel), notes)?;
    // A guest that gets out of the engine has all threads of its process: this one never needs to write compiled code, and
    // the other one has done so before its first guest.
    wall::narrow(&confinement.used)?;
    narrowed.send(()).map_err(io::Error::other)?;
    channel.listen(&mut control_pipe)?;
    // A guest may be running; it is not waited for.
    process::exit(0)
}

/// What the guests' thread begins with.
struct Begin {
    /// What it says first.
    ready: v1::Note,
    /// Comes when the other thread is where it stays.
    may_begin: mpsc::Receiver<()>,
}

fn start_guest_thread(
    programs: Programs,
    begin: Begin,
    mut orders: BufReader<File>,
    channel: Arc<ControlChannel>,
    notes: Arc<File>,
) -> io::Result<()> {
    let work = move || {
        let served = catch_unwind(AssertUnwindSafe(|| {
            begin.may_begin.recv().map_err(io::Error::other)?;
            frame::write(&mut &*notes, &begin.ready)?;
            run_all(programs, &mut orders, &channel, &notes)
        }));
        if let Ok(Err(error)) = &served {
            drop(writeln!(io::stderr(), "slot: {error}"));
        }
        // The worker waits for this thread's notes, so the process must not outlive it.
        process::exit(if matches!(served, Ok(Ok(()))) { 0 } else { 101 })
    };
    let guest = thread::Builder::new().name("guest".to_owned());
    guest.stack_size(GUEST_THREAD_STACK_BYTES).spawn(work).map(drop)
}

fn run_all(
    mut programs: Programs,
    orders: &mut BufReader<File>,
    channel: &ControlChannel,
    notes: &Arc<File>,
) -> io::Result<()> {
    while let Some(order) = next_order(orders)? {
        let v1::order::Order::Run(run) = order else {
            return Err(io::Error::other("set up twice"));
        };
        let passed = || io::Error::other("a run whose number is less than one heard before");
        let requests = channel.requests(run.number).ok_or_else(passed)?;
        let spec = wire::to_spec(*run).map_err(io::Error::other)?;
        let report = run_one(&mut programs, spec, requests, notes)
            .unwrap_or_else(|error| ended(Outcome::HostError(error)));
        frame::write(&mut &**notes, &wire::from_report(report))?;
    }
    Ok(())
}

/// Waits for the next order; `None` if the worker is gone.
fn next_order(orders: &mut BufReader<File>) -> io::Result<Option<v1::order::Order>> {
    let Some(order) = frame::read::<v1::Order>(orders)? else { return Ok(None) };
    order.order.map(Some).ok_or_else(|| io::Error::other("an unknown order"))
}

/// Programs that are ready to run, the one used last at the front, and what was done for many units already.
struct Programs {
    sandbox: Sandbox,
    warm: VecDeque<Program>,
    cache: SlotCache,
    /// Where this thread goes before its first guest.
    used: Option<AllowedPaths>,
    /// False in a process that can write compiled code and cannot give that up.
    runs_guests: bool,
}

impl Programs {
    fn get(&mut self, digest: &[u8; 32], path: &Path) -> Result<Program, HostError> {
        let found = self.warm.iter().position(|program| program.digest() == digest);
        let program = match found.and_then(|index| self.warm.remove(index)) {
            Some(program) => program,
            None => self.sandbox.load(digest, || fs::read(path))?,
        };
        self.warm.truncate(PROGRAMS_MAX - 1);
        self.warm.push_front(program.clone());
        if let Some(used) = self.used.take() {
            wall::narrow(&used).map_err(|e| HostError::new(HostErrorKind::Engine, e))?;
        }
        Ok(program)
    }
}

fn run_one(
    programs: &mut Programs,
    spec: RunSpec,
    requests: Arc<Requests>,
    notes: &Arc<File>,
) -> Result<RunReport, HostError> {
    let engine = |error: io::Error| HostError::new(HostErrorKind::Engine, error);
    if let Some(limits) = spec.compile {
        system::limit_memory(limits.memory_bytes).map_err(engine)?;
        programs.sandbox.compile_on(limits.threads);
    }
    let program = programs.get(&spec.module_digest, &spec.module_path)?;
    if !programs.runs_guests {
        let refused = HostError::new(HostErrorKind::Slot, "this process may only compile");
        return spec.compile.map(|_| ended(Outcome::Success(Vec::new()))).ok_or(refused);
    }
    if spec.compile.is_some() {
        // What the program may have is counted by the sandbox.
        system::limit_memory(u64::MAX).map_err(engine)?;
    }
    system::limit_cpu_time(Duration::from_millis(spec.limits.cpu_ms)).map_err(engine)?;
    let notes = Arc::clone(notes);
    let mut inputs = programs.cache.read(&spec.inputs)?;
    inputs.extend(spec.inline_inputs.into_iter().map(|(path, content)| Input::new(&path, content)));
    let stdin = inputs.extract_if(.., |input| input.path() == InputFile::STDIN).next();
    let interval = spec.checkpoint_interval;
    let unit = Unit {
        args: spec.args,
        stdin: stdin.map_or(spec.stdin, |input| input.bytes().clone()),
        inputs,
        seed: spec.seed,
        limits: spec.limits,
        furniture: spec.furniture,
    };
    let image = spec.image.as_deref();
    if spec.compile.is_some() {
        let written = programs.cache.write(&program, &unit, image, &spec.output_folder);
        return Ok(ended(Outcome::Success(written.into_iter().collect())));
    }
    let is_new = spec.resume.is_none();
    let control = Control {
        requests,
        warm: if is_new { programs.cache.warm(&program, &unit, image) } else { None },
        checkpoints: spec.checkpoint_folder.map(|folder| CheckpointPlan { folder, interval }),
        resume: spec.resume,
        wants_state_hash: spec.wants_state_hash,
        halt: spec.halt,
        on_event: Some(Box::new(move |event| {
            // If the worker is gone, the end of the input ends this process.
            drop(frame::write(&mut &*notes, &wire::from_event(event)));
        })),
    };
    let mut report = run_here(&program, unit, control);
    if let Outcome::Success(outputs) = &mut report.outcome {
        move_to_files(outputs, &spec.output_folder)
            .map_err(|error| HostError::new(HostErrorKind::Disk, format!("output: {error}")))?;
    }
    Ok(report)
}

/// Leaves outputs in the message if they are short, and puts them into files if not.
fn move_to_files(outputs: &mut [Output], folder: &Path) -> io::Result<()> {
    let total: u64 = outputs.iter().map(|output| output.size_bytes).sum();
    if total <= INLINE_BYTES_MAX {
        return Ok(());
    }
    for (index, output) in outputs.iter_mut().enumerate() {
        // Named by number: a guest's names never reach the machine's file system.
        let path = folder.join(format!("output-{index}"));
        if let Content::Inline(bytes) = &mut output.content {
            fs::write(&path, std::mem::take(bytes))?;
        }
        output.content = Content::File(path);
    }
    Ok(())
}

/// What came of a run in which no guest was called.
fn ended(outcome: Outcome) -> RunReport {
    RunReport {
        outcome,
        usage: Usage::default(),
        state_hash: None,
        log: String::new(),
        left: Vec::new(),
    }
}

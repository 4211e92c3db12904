//! Runs a guest to its outcome, from the start or from a checkpoint.

use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use manyhands_prepare::{Kind, abi};

use super::checkpointer::Checkpointer;
use super::control::{Control, Halt};
use super::cpu_clock::cpu_time;
use super::engine::WASM_STACK_BYTES;
use super::events::{EventSink, RunEvent};
use super::instance::GuestInstance;
use super::program::Program;
use super::stepper::Stepper;
use crate::checkpoint::{CheckpointError, Checkpointed, Identity, file};
use crate::diagnostics::Diagnostics;
use crate::failure::{AppErrorKind, HostError, HostErrorKind, Limit};
use crate::host::HostState;
use crate::outcome::{Halted, Outcome, RunReport, Usage};
use crate::termination::Termination;
use crate::unit::Unit;

/// The stack size that [`run_here`] needs: the guest's stack, and the same again for host calls.
pub const GUEST_THREAD_STACK_BYTES: usize = 2 * WASM_STACK_BYTES;

/// A run with diagnostics has no worker that ends it at its CPU limit. It stops at the first step
/// that ends this much later.
const CPU_GRACE: Duration = Duration::from_secs(5);

/// Runs `unit` on a new thread.
#[must_use]
pub fn run(program: &Program, unit: Unit, control: Control) -> RunReport {
    on_guest_thread(|| run_here(program, unit, control))
}

/// Runs `unit` on a new thread, hashes its final state, and collects [`Diagnostics`].
#[must_use]
pub fn run_with_diagnostics(program: &Program, unit: Unit) -> (RunReport, Diagnostics) {
    let control = Control { wants_state_hash: true, ..Control::default() };
    let mut diagnostics = Some(Diagnostics::default());
    let report = on_guest_thread(|| execute(program, unit, control, &mut diagnostics));
    (report, diagnostics.unwrap_or_default())
}

fn on_guest_thread(run: impl FnOnce() -> RunReport + Send) -> RunReport {
    let builder =
        thread::Builder::new().name("guest".to_owned()).stack_size(GUEST_THREAD_STACK_BYTES);
    let failure =
        |cause: &str| RunReport::of_host_error(HostError::new(HostErrorKind::Engine, cause));
    thread::scope(|scope| match builder.spawn_scoped(scope, run) {
        Ok(handle) => handle.join().unwrap_or_else(|_panic| failure("the sandbox panicked")),
        Err(error) => failure(&format!("cannot start a thread to run the program: {error}")),
    })
}

/// Runs `unit` on this thread, which must have a stack of [`GUEST_THREAD_STACK_BYTES`].
#[must_use]
pub fn run_here(program: &Program, unit: Unit, control: Control) -> RunReport {
    execute(program, unit, control, &mut None)
}

/// Runs `unit`, and adds to `diagnostics` unless that is `None`.
fn execute(
    program: &Program,
    unit: Unit,
    mut control: Control,
    diagnostics: &mut Option<Diagnostics>,
) -> RunReport {
    let started_at = Instant::now();
    let cpu_before = cpu_time();
    let identity = Identity { module: program.digest, unit: unit.binding() };
    control.warm.take_if(|image| !image.is_for(program, &unit));
    let needs_warm_up = program.has_warm_up && control.warm.is_none() && control.resume.is_none();
    let new_host = |unit| HostState::monitored(unit, Arc::clone(&control.requests.monitor));
    let warm_up_host = needs_warm_up.then(|| new_host(unit.for_warm_up())).transpose();
    let hosts = warm_up_host.and_then(|warm_up_host| Ok((warm_up_host, new_host(unit)?)));
    let (mut host, unit_host) = match hosts {
        Ok((Some(warm_up_host), unit_host)) => (warm_up_host, Some(unit_host)),
        Ok((None, unit_host)) => (unit_host, None),
        Err(error) => return RunReport::of_host_error(error),
    };
    host.diagnostics = diagnostics.take();
    let events = EventSink::new(control.on_event.take());
    let mut report = match GuestInstance::new(program, host, events) {
        Ok(guest) => {
            let (plan, requests) = (control.checkpoints.take(), Arc::clone(&control.requests));
            let checkpointer = plan.map(|plan| Checkpointer::new(plan, requests, identity));
            Runner { guest, control, identity, checkpointer, unit_host, step: 0 }.run(diagnostics)
        }
        Err((mut store, termination)) => {
            let host = &mut store.data_mut().host;
            *diagnostics = host.take_diagnostics();
            let outcome = termination.into_outcome(host);
            host.report(outcome, Usage::default())
        }
    };
    // Round to the nearest millisecond; truncation would understate the total of many short runs.
    let cpu = cpu_time().saturating_sub(cpu_before) + Duration::from_micros(500);
    report.usage.cpu_ms = millis(cpu);
    report.usage.wall_ms = millis(started_at.elapsed());
    report
}

/// A run in progress.
struct Runner<'a> {
    guest: GuestInstance<'a>,
    control: Control,
    identity: Identity,
    checkpointer: Option<Checkpointer>,
    /// The unit's host state, if the guest must first warm up with a separate one.
    unit_host: Option<HostState>,
    step: u64,
}

/// The reason why a runner stopped calling its guest.
enum Exit {
    Terminated(Termination),
    Drained(Checkpointed),
    Halted(Halted),
}

impl<'a> Runner<'a> {
    fn run(mut self, diagnostics: &mut Option<Diagnostics>) -> RunReport {
        let kind = self.guest.program.kind;
        let is_resumed = self.control.resume.is_some();
        let mut stepper = None;
        let exit = match kind {
            Kind::Command => self.run_command(),
            Kind::Step => self
                .set_up()
                .and_then(|()| Stepper::new(&mut self.guest))
                .and_then(|new| self.run_steps(stepper.insert(new))),
        };
        let is_optimised = stepper.is_some_and(|stepper| stepper.is_optimised);
        if let Some(checkpointer) = &mut self.checkpointer {
            // Stop using the folder. A failed write no longer matters, since the run is over.
            drop(checkpointer.join_writer(&mut self.guest));
        }
        let mut state_hash = None;
        let outcome = match exit.unwrap_or_else(Exit::Terminated) {
            Exit::Drained(checkpoint) => Outcome::Drained(checkpoint),
            Exit::Halted(halted) => Outcome::Halted(halted),
            Exit::Terminated(termination) => {
                if self.control.wants_state_hash && kind == Kind::Step {
                    state_hash = self.guest.state_hash(self.step);
                }
                termination.into_outcome(&mut self.guest.store.data_mut().host)
            }
        };
        let usage = Usage {
            work: self.guest.work(),
            memory_bytes_peak: self.guest.memory.data_size(&self.guest.store) as u64,
            file_bytes_peak: self.guest.store.data().host.files.stored_bytes_peak,
            steps: self.step,
            ignored_seed: self.guest.store.data().host.has_ignored_seed(),
            had_enough_memory: !is_resumed
                && !self.guest.program.has_warm_up
                && !self.guest.store.data().host.hit_memory_limit,
            is_resumed,
            is_optimised,
            ..Usage::default()
        };
        let host = &mut self.guest.store.data_mut().host;
        *diagnostics = host.take_diagnostics();
        RunReport { state_hash, ..host.report(outcome, usage) }
    }

    fn run_command(&mut self) -> Result<Exit, Termination> {
        self.emit_started();
        self.guest.call(abi::ENTRY_COMMAND)?;
        Ok(Exit::Terminated(Termination::Success))
    }

    /// Restores or initialises a step program, so that its next call is a step.
    fn set_up(&mut self) -> Result<(), Termination> {
        if let Some(path) = self.control.resume.take() {
            self.step = file::read(&path, &self.identity, |decoder| self.guest.restore(decoder))
                .map_err(|error| HostError::new(HostErrorKind::Checkpoint, error))?;
            self.emit_started();
            return Ok(());
        }
        self.emit_started();
        if let Some(image) = &self.control.warm {
            let result = image.restore(&mut self.guest);
            return result.map_err(|error| HostError::new(HostErrorKind::Memory, error).into());
        }
        self.guest.initialize()?;
        if let Some(mut unit_host) = self.unit_host.take() {
            self.guest.warm_up()?;
            let host = &mut self.guest.store.data_mut().host;
            unit_host.diagnostics = host.take_diagnostics();
            *host = unit_host;
        }
        Ok(())
    }

    fn run_steps(&mut self, stepper: &mut Stepper<'a>) -> Result<Exit, Termination> {
        let (host, started_at) = (&self.guest.store.data().host, Instant::now());
        let cpu_max = host
            .diagnostics
            .as_ref()
            .map(|_| Duration::from_millis(host.limits.cpu_ms) + CPU_GRACE);
        loop {
            // The wall clock is much cheaper to read. Such a run has a thread of its own.
            if cpu_max.is_some_and(|max| started_at.elapsed() > max && cpu_time() > max) {
                return Err(Termination::AppError(AppErrorKind::Limit(Limit::CpuTime)));
            }
            if let Some(halt) = self.control.halt.take_if(|halt| halt.step <= self.step) {
                return Ok(Exit::Halted(self.halt(&halt)?));
            }
            match stepper.step(&mut self.guest, self.step)? {
                0 => self.step += 1,
                1 => {
                    self.step += 1;
                    return Ok(Exit::Terminated(Termination::Success));
                }
                other => return Err(Termination::AppError(AppErrorKind::Step(other))),
            }
            let data = self.guest.store.data_mut();
            data.events.step = self.step;
            data.events.emit_progress(data.host.progress_ppm);
            let Some(checkpointer) = &mut self.checkpointer else { continue };
            let result = checkpointer.after_step(&mut self.guest, self.step);
            if let Some(checkpoint) = result.map_err(disk_error)? {
                return Ok(Exit::Drained(checkpoint));
            }
        }
    }

    fn halt(&mut self, halt: &Halt) -> Result<Halted, HostError> {
        let step = self.step;
        if halt.step < step {
            let message = format!("cannot stop at step {}: already at step {step}", halt.step);
            return Err(HostError::new(HostErrorKind::Checkpoint, message));
        }
        if let Some(checkpointer) = &mut self.checkpointer {
            // A background write may be using the same folder.
            checkpointer.join_writer(&mut self.guest).map_err(disk_error)?;
        }
        if let Some(folder) = &halt.folder {
            let result = self.guest.write_checkpoint(folder, &self.identity, step);
            let file = result.map_err(disk_error)?;
            return Ok(Halted { step, state_hash: file.state_hash, checkpoint: Some(file) });
        }
        let hash_error =
            || HostError::new(HostErrorKind::Engine, "cannot compute a checksum of the memory");
        let state_hash = self.guest.state_hash(step).ok_or_else(hash_error)?;
        Ok(Halted { step, state_hash, checkpoint: None })
    }

    fn emit_started(&mut self) {
        let events = &mut self.guest.store.data_mut().events;
        events.step = self.step;
        events.emit(RunEvent::Started { step: self.step });
    }
}

fn disk_error(error: CheckpointError) -> HostError {
    HostError::new(HostErrorKind::Disk, error)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

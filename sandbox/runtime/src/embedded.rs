//! Runs a guest in another engine, such as a browser's, with the same outcome as in wasmtime.
//!
//! The embedder instantiates a module produced by [`manyhands_prepare::embedding`]. It calls each
//! entry point that [`Run::entry`] returns, forwards the guest's import calls to [`Run::call`], and
//! then calls [`Run::returned`] or [`Run::threw`].

mod state;
mod traps;

use std::io::Cursor;
use std::rc::Rc;

use manyhands_prepare::abi;
use manyhands_prepare::embedding::{Entry, GROWTH_FAILED, GROWTH_OVER_LIMIT, GROWTH_WORD, Layout};

pub use self::state::Instance;
use self::state::Snapshot;
use crate::checkpoint::Identity;
use crate::checkpoint::frame::{self, StateWriter};
use crate::errno::Fault;
use crate::failure::{AppErrorKind, HostError, HostErrorKind, Trap};
use crate::host::HostState;
use crate::outcome::{RunReport, Usage};
use crate::preview::Preview;
use crate::termination::Termination;
use crate::unit::Unit;
use crate::wasi::calls::dispatch;
pub use crate::wasi::memory::ForeignMemory;
use crate::wasi::memory::GuestMemory;

/// The error with which a call into the guest ended.
#[derive(Clone, Copy, Debug)]
pub enum Thrown<'a> {
    /// A trap, with the engine's message.
    Trap(&'a str),
    /// An uncaught guest exception.
    Exception,
    /// Any other engine error, such as a stack overflow.
    Engine(&'a str),
}

/// A program's state after warm-up, which later units of the same job start from.
#[derive(Debug)]
pub struct WarmState {
    identity: Identity,
    snapshot: Snapshot,
}

/// A checkpoint in memory, in the format of checkpoint files.
#[derive(Debug)]
pub struct Saved {
    /// The encoded checkpoint.
    pub bytes: Vec<u8>,
    /// The number of completed steps.
    pub step: u64,
    /// The BLAKE3 hash of the canonical state.
    pub state_hash: [u8; 32],
}

/// One run of a unit.
#[derive(Debug)]
pub struct Run<I> {
    instance: I,
    layout: Layout,
    identity: Identity,
    host: HostState,
    /// Set during warm-up: the unit's host state, and the identity of the future warm state.
    unit_host: Option<(HostState, Identity)>,
    warm: Option<Rc<WarmState>>,
    /// The index of the current entry point in the layout.
    position: usize,
    step: u64,
    termination: Option<Termination>,
}

impl<I: Instance> Run<I> {
    /// Starts `unit` in a new instance, from a checkpoint or a matching warm state if available.
    ///
    /// # Errors
    /// If the unit is invalid, or the state cannot be restored.
    pub fn new(
        (instance, layout): (I, Layout),
        unit: Unit,
        checkpoint: Option<&[u8]>,
        warm: Option<Rc<WarmState>>,
    ) -> Result<Self, HostError> {
        let identify = |unit: &Unit| Identity { module: layout.digest, unit: unit.binding() };
        let warm_up_unit = unit.for_warm_up();
        let (identity, warm_identity) = (identify(&unit), identify(&warm_up_unit));
        let warm = warm.filter(|warm| warm.identity == warm_identity);
        let (mut host, mut unit_host, mut step) = (HostState::new(unit)?, None, 0);
        let mut position = layout.entries.len().saturating_sub(1);
        if let Some(bytes) = checkpoint {
            let mut snapshot = Snapshot::default();
            step = frame::read(bytes, &identity, |decoder| snapshot.decode(decoder, &mut host))
                .map_err(|error| HostError::new(HostErrorKind::Checkpoint, error))?;
            snapshot.restore(&instance, &layout)?;
        } else if let Some(warm) = &warm {
            warm.snapshot.restore(&instance, &layout)?;
        } else {
            position = 0;
            if layout.entries.contains(&Entry::Warm) {
                let warm_up_host = HostState::new(warm_up_unit)?;
                unit_host = Some((std::mem::replace(&mut host, warm_up_host), warm_identity));
            }
        }
        Ok(Self {
            instance,
            layout,
            identity,
            host,
            unit_host,
            warm,
            position,
            step,
            termination: None,
        })
    }

    /// The entry point to call next, or `None` if the run has ended.
    pub fn entry(&self) -> Option<Entry> {
        self.layout.entries.get(self.position).copied().filter(|_| self.termination.is_none())
    }

    /// Handles a call of the import with this index, and returns its errno. On `None`, the embedder
    /// must make the guest trap.
    pub fn call(&mut self, import: usize, args: &[u64]) -> Option<u32> {
        let index = self.layout.imports.get(import);
        let name = index.and_then(|index| Some(abi::IMPORTS.get(usize::from(*index))?.name));
        let memory = &mut GuestMemory::Foreign(&self.instance);
        let termination = match name.and_then(|name| dispatch(&mut self.host, memory, name, args)) {
            Some(Ok(())) => return Some(0),
            Some(Err(Fault::Errno(errno))) => return Some(errno.0.into()),
            Some(Err(Fault::Stop(stop))) => stop.into(),
            None => HostError::new(HostErrorKind::Module, "unknown import").into(),
        };
        self.termination.get_or_insert(termination);
        None
    }

    /// Reports that the entry point returned. `value` is used only for a step.
    pub fn returned(&mut self, value: i32) {
        match (self.entry(), value) {
            (None, _) => {}
            (Some(Entry::Start | Entry::Initialize), _) => self.position += 1,
            (Some(Entry::Warm), _) => self.end_warm_up(),
            (Some(Entry::Command), _) => self.termination = Some(Termination::Success),
            (Some(Entry::Step), 0 | 1) => {
                self.step += 1;
                self.termination = (value == 1).then_some(Termination::Success);
            }
            (Some(Entry::Step), _) => {
                self.termination = Some(Termination::AppError(AppErrorKind::Step(value)));
            }
        }
    }

    /// Reports that the entry point threw an error.
    pub fn threw(&mut self, error: Thrown<'_>) {
        let engine_error = |message| HostError::new(HostErrorKind::Engine, message).into();
        let trap_error = |trap| Termination::AppError(AppErrorKind::Trap(trap));
        let termination = match error {
            _ if self.instance.get(GROWTH_WORD) == u64::from(GROWTH_FAILED) => {
                Termination::HostError(state::out_of_memory())
            }
            Thrown::Trap(message) => {
                traps::classify(message).map_or_else(|| engine_error(message), trap_error)
            }
            Thrown::Exception => trap_error(Trap::Uncaught),
            Thrown::Engine(message) => engine_error(message),
        };
        self.termination.get_or_insert(termination);
    }

    /// The number of completed steps.
    pub fn step(&self) -> u64 {
        self.step
    }

    /// The progress that the guest last reported, in parts per million.
    pub fn progress_ppm(&self) -> u32 {
        self.host.progress_ppm
    }

    /// Takes the picture of its state that the guest has offered since the last call, if any.
    pub fn take_preview(&mut self) -> Option<Preview> {
        self.host.preview.take()
    }

    /// The warm state that the next unit may start from.
    pub fn warm_state(&self) -> Option<Rc<WarmState>> {
        self.warm.clone()
    }

    /// Takes a checkpoint. Returns `None` unless the next call is a step and memory suffices.
    pub fn checkpoint(&self) -> Option<Saved> {
        self.entry().filter(|entry| *entry == Entry::Step)?;
        let (snapshot, step) = (Snapshot::take(&self.instance, &self.layout)?, self.step);
        let mut file = Cursor::new(Vec::new());
        let encode = |encoder: &mut StateWriter<'_>| snapshot.encode(encoder, step, &self.host);
        let state_hash = frame::write(&mut file, &self.identity, step, encode).ok()?.state_hash;
        Some(Saved { bytes: file.into_inner(), step, state_hash })
    }

    /// Builds the report of an ended run. The embedder must measure the times itself.
    pub fn finish(mut self, wants_state_hash: bool) -> RunReport {
        let unfinished = || {
            HostError::new(
                HostErrorKind::Slot,
                "bug in Manyhands: a run was reported before it ended",
            )
            .into()
        };
        let termination = self.termination.take().unwrap_or_else(unfinished);
        let mut usage = Usage::default();
        // Match wasmtime, which has no instance to measure if the start function fails.
        if self.entry() != Some(Entry::Start) {
            usage.work = self.instance.get(2 * self.layout.work);
            (usage.memory_bytes_peak, usage.steps) = (self.instance.size(), self.step);
        }
        let needs_hash = wants_state_hash && self.layout.entries.contains(&Entry::Step);
        let state = needs_hash.then(|| Snapshot::take(&self.instance, &self.layout)).flatten();
        let state_hash =
            state.and_then(|state| frame::hash(|sink| state.encode(sink, self.step, &self.host)));
        self.host.hit_memory_limit = self.instance.get(GROWTH_WORD) == u64::from(GROWTH_OVER_LIMIT);
        let outcome = termination.into_outcome(&mut self.host);
        RunReport { state_hash, ..self.host.report(outcome, usage) }
    }

    fn end_warm_up(&mut self) {
        self.instance.set(2 * self.layout.work, 0);
        self.instance.set(GROWTH_WORD, 0);
        self.position += 1;
        if let Some((unit_host, identity)) = self.unit_host.take() {
            self.host = unit_host;
            let snapshot = Snapshot::take(&self.instance, &self.layout);
            self.warm = snapshot.map(|snapshot| Rc::new(WarmState { identity, snapshot }));
        }
    }
}

//! Drives a guest in another engine, such as a browser's, to the outcome that wasmtime would give.
//!
//! The embedder instantiates a module of [`manyhands_prepare::embedding`]. It calls each
//! [`Run::entry`], passes the guest's imports to [`Run::call`], and reports how the entry ended.

mod state;
mod traps;

use std::io::Cursor;
use std::rc::Rc;

use manyhands_prepare::abi;
use manyhands_prepare::embedding::{Entry, GROWTH_FAILED, GROWTH_OVER_LIMIT, GROWTH_WORD, Layout};

use self::state::Snapshot;
use crate::checkpoint::{Identity, frame};
use crate::ending::{Ended, outcome};
use crate::failure::{AppErrorKind, HostError, HostErrorKind, Trap};
use crate::host::Host;
use crate::outcome::{RunReport, Usage};
use crate::unit::Unit;
use crate::wasi::calls::dispatch;
use crate::wasi::errno::Fault;
pub use crate::wasi::memory::ForeignMemory;
use crate::wasi::memory::GuestMemory;

/// An instance of an embedded module.
pub trait Instance: ForeignMemory {
    /// Calls `manyhands:get`.
    fn get(&self, word: u32) -> u64;
    /// Calls `manyhands:set`.
    fn set(&self, word: u32, value: u64);
    /// Adds pages to its memory, if the engine can.
    fn grow(&self, pages: u32);
}

/// Why an entry did not return.
#[derive(Clone, Copy, Debug)]
pub enum Thrown<'a> {
    /// A trap, with the engine's message.
    Trap(&'a str),
    /// An exception of the guest.
    Exception,
    /// Anything else, such as a stack overflow.
    Engine(&'a str),
}

/// The state of a program after its warm-up, for later units of its job.
#[derive(Debug)]
pub struct WarmState {
    identity: Identity,
    snapshot: Snapshot,
}

/// A checkpoint in memory, in the format of checkpoint files.
#[derive(Debug)]
pub struct Saved {
    /// The file's content.
    pub bytes: Vec<u8>,
    /// Steps done.
    pub step: u64,
    /// BLAKE3 of the canonical state.
    pub state_hash: [u8; 32],
}

/// One run of a unit.
#[derive(Debug)]
pub struct Run<I> {
    instance: I,
    layout: Layout,
    identity: Identity,
    host: Host,
    /// During the warm-up: the unit's own host, and the identity of what units have in common.
    own: Option<(Host, Identity)>,
    warm: Option<Rc<WarmState>>,
    /// The position of the current entry in the layout.
    position: usize,
    step: u64,
    ended: Option<Ended>,
}

impl<I: Instance> Run<I> {
    /// Starts `unit` in a new instance, from a checkpoint or a matching warm state if there is one.
    ///
    /// # Errors
    /// If the unit is invalid, or the state cannot be restored.
    pub fn new(
        (instance, layout): (I, Layout),
        unit: Unit,
        checkpoint: Option<&[u8]>,
        warm: Option<Rc<WarmState>>,
    ) -> Result<Self, HostError> {
        let new_host = |unit| Host::new(unit).map_err(|e| HostError::new(HostErrorKind::Input, e));
        let identify = |unit: &Unit| Identity { module: layout.digest, unit: unit.binding() };
        let common = unit.common();
        let (identity, shared) = (identify(&unit), identify(&common));
        let warm = warm.filter(|warm| warm.identity == shared);
        let (mut host, mut own, mut step) = (new_host(unit)?, None, 0);
        let mut position = layout.entries.len().saturating_sub(1);
        if let Some(bytes) = checkpoint {
            let mut snapshot = Snapshot::default();
            step = frame::read(bytes, &identity, |from| snapshot.decode(from, &mut host))
                .map_err(|error| HostError::new(HostErrorKind::Checkpoint, error))?;
            snapshot.restore(&instance, &layout)?;
        } else if let Some(warm) = &warm {
            warm.snapshot.restore(&instance, &layout)?;
        } else {
            position = 0;
            if layout.entries.contains(&Entry::Warm) {
                own = Some((std::mem::replace(&mut host, new_host(common)?), shared));
            }
        }
        Ok(Self { instance, layout, identity, host, own, warm, position, step, ended: None })
    }

    /// The function to call next; `None` when the run is over.
    pub fn entry(&self) -> Option<Entry> {
        self.layout.entries.get(self.position).copied().filter(|_| self.ended.is_none())
    }

    /// Serves the module's import number `import`. After `None`, the guest must be made to trap.
    pub fn call(&mut self, import: usize, args: &[u64]) -> Option<u32> {
        let known = self.layout.imports.get(import);
        let known = known.and_then(|it| abi::IMPORTS.get(usize::from(*it)));
        let memory = &mut GuestMemory::Foreign(&self.instance);
        let ended = match known.and_then(|it| dispatch(&mut self.host, memory, it.name, args)) {
            Some(Ok(())) => return Some(0),
            Some(Err(Fault::Errno(errno))) => return Some(errno.0.into()),
            Some(Err(Fault::End(end))) => end.into(),
            None => Ended::Host(HostError::new(HostErrorKind::Module, "an unknown import")),
        };
        self.ended.get_or_insert(ended);
        None
    }

    /// The entry has returned. Only a step has a `value`.
    pub fn returned(&mut self, value: i32) {
        match (self.entry(), value) {
            (None, _) => {}
            (Some(Entry::Start | Entry::Initialize), _) => self.position += 1,
            (Some(Entry::Warm), _) => self.end_warm_up(),
            (Some(Entry::Command), _) => self.ended = Some(Ended::Well),
            (Some(Entry::Step), 0 | 1) => {
                self.step += 1;
                self.ended = (value == 1).then_some(Ended::Well);
            }
            (Some(Entry::Step), other) => self.ended = Some(Ended::App(AppErrorKind::Step(other))),
        }
    }

    /// The entry has not returned.
    pub fn threw(&mut self, thrown: Thrown<'_>) {
        let engine = |message| Ended::Host(HostError::new(HostErrorKind::Engine, message));
        let trapped = |trap| Ended::App(AppErrorKind::Trap(trap));
        let ended = match thrown {
            _ if self.instance.get(GROWTH_WORD) == u64::from(GROWTH_FAILED) => {
                Ended::Host(state::out_of_memory())
            }
            Thrown::Trap(message) => {
                traps::classify(message).map_or_else(|| engine(message), trapped)
            }
            Thrown::Exception => trapped(Trap::Uncaught),
            Thrown::Engine(message) => engine(message),
        };
        self.ended.get_or_insert(ended);
    }

    /// Steps done.
    pub fn step(&self) -> u64 {
        self.step
    }

    /// The progress that the guest has reported, in millionths.
    pub fn progress_ppm(&self) -> u32 {
        self.host.progress_ppm
    }

    /// The warm state that the next unit may start from.
    pub fn warm_state(&self) -> Option<Rc<WarmState>> {
        self.warm.clone()
    }

    /// A checkpoint, if the next entry is a step and there is memory for it.
    pub fn checkpoint(&self) -> Option<Saved> {
        self.entry().filter(|entry| *entry == Entry::Step)?;
        let (snapshot, step) = (Snapshot::take(&self.instance, &self.layout)?, self.step);
        let mut file = Cursor::new(Vec::new());
        let written = frame::write(&mut file, &self.identity, step, |to| {
            snapshot.encode(to, step, &self.host)
        });
        let state_hash = written.ok()?.state_hash;
        Some(Saved { bytes: file.into_inner(), step, state_hash })
    }

    /// The report of a run that is over. It has no times: the embedder measures those.
    pub fn finish(mut self, wants_state_hash: bool) -> RunReport {
        let unfinished = || Ended::Host(HostError::new(HostErrorKind::Slot, "the run is not over"));
        let ended = self.ended.take().unwrap_or_else(unfinished);
        let mut usage = Usage::default();
        // wasmtime has no instance to measure if the start function does not return.
        if self.entry() != Some(Entry::Start) {
            usage.work = self.instance.get(2 * self.layout.work);
            (usage.memory_bytes_peak, usage.steps) = (self.instance.size(), self.step);
        }
        let is_hashed = wants_state_hash && self.layout.entries.contains(&Entry::Step);
        let snapshot = is_hashed.then(|| Snapshot::take(&self.instance, &self.layout)).flatten();
        let state_hash =
            snapshot.and_then(|it| frame::hash(|to| it.encode(to, self.step, &self.host)));
        self.host.hit_memory_limit = self.instance.get(GROWTH_WORD) == u64::from(GROWTH_OVER_LIMIT);
        let outcome = outcome(ended, &mut self.host);
        RunReport { outcome, usage, state_hash, log: self.host.log.text(), left: self.host.left }
    }

    fn end_warm_up(&mut self) {
        self.instance.set(2 * self.layout.work, 0);
        self.instance.set(GROWTH_WORD, 0);
        self.position += 1;
        if let Some((own, identity)) = self.own.take() {
            self.host = own;
            let snapshot = Snapshot::take(&self.instance, &self.layout);
            self.warm = snapshot.map(|snapshot| Rc::new(WarmState { identity, snapshot }));
        }
    }
}

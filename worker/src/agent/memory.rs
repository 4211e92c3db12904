//! Measures the worker's processes, and ends those that exceed the owner's memory limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{Eviction, MemoryLimit, MemoryPeaks, SlotUse};
use tokio::time::{Interval, MissedTickBehavior, interval};

use super::machine::{Machine, RunState, SlotMode};
use crate::config::Config;
use crate::probe::usage;

/// The id of the process that a task currently has, if any.
#[derive(Clone, Debug, Default)]
pub(super) struct ProcessCell(Arc<AtomicU32>);

impl ProcessCell {
    pub(super) fn set(&self, id: Option<u32>) {
        self.0.store(id.unwrap_or(0), Ordering::Relaxed);
    }

    pub(super) fn get(&self) -> Option<u32> {
        Some(self.0.load(Ordering::Relaxed)).filter(|id| *id != 0)
    }
}

/// What a unit needs, as far as it is known before it runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MemoryNeed {
    /// The digest of its job's manifest.
    pub(super) job: Digest,
    /// The program's memory limit.
    pub(super) declared_bytes: u64,
    /// Whether it runs in a container, which enforces the declared limit on all its memory.
    pub(super) is_native: bool,
}

#[derive(Debug, thiserror::Error)]
#[error(
    "the unit needs at least {} of memory, but this host's `memory` limit is {}",
    Size(*needed_bytes),
    Size(*limit_bytes)
)]
pub(super) struct OverMemory {
    pub(super) needed_bytes: u64,
    pub(super) limit_bytes: u64,
}

/// Tells before a download whether a unit in the sandbox can fit.
#[derive(Clone, Copy, Debug)]
pub(super) struct MemoryCheck {
    program_bytes_max: u64,
    limit: MemoryLimit,
}

impl MemoryCheck {
    pub(super) fn new(config: &Config) -> Self {
        let program_bytes_max = config.memory_budget().program_bytes_max();
        Self { program_bytes_max, limit: config.memory_limit(false) }
    }

    /// A slot holds the inputs in memory. A program may use less than it declares, so the two are
    /// not added.
    pub(super) fn check(self, declared_bytes: u64, input_bytes: u64) -> Result<(), OverMemory> {
        if declared_bytes > self.program_bytes_max {
            let limit_bytes = self.program_bytes_max;
            return Err(OverMemory { needed_bytes: declared_bytes, limit_bytes });
        }
        let error = OverMemory { needed_bytes: input_bytes, limit_bytes: self.limit.bytes };
        self.limit.fits(input_bytes, 0).ok_or(error)
    }
}

/// The latest measurement.
#[derive(Debug)]
pub(super) struct MemoryMeter {
    pub(super) tick: Interval,
    peaks: MemoryPeaks,
    worker_bytes: u64,
    compiler_bytes: u64,
}

impl MemoryMeter {
    pub(super) fn new() -> Self {
        let mut tick = interval(usage::INTERVAL);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self { tick, peaks: MemoryPeaks::default(), worker_bytes: 0, compiler_bytes: 0 }
    }

    fn expected_bytes(&self, need: MemoryNeed) -> u64 {
        if need.is_native { need.declared_bytes } else { self.peaks.of(&need.job) }
    }
}

impl Machine {
    fn memory_limit(&self) -> MemoryLimit {
        self.config.memory_limit(self.governor.core.is_in_use())
    }

    /// Whether the memory in use can grow.
    pub(super) fn is_computing(&self) -> bool {
        self.governor.decision.slots > 0 && self.busy_slots() > 0
    }

    /// Measures all processes, and ends as many as the limit requires.
    pub(super) fn enforce_memory_limit(&mut self) {
        let (slots, mut ids): (Vec<usize>, Vec<u32>) = self.pool.processes().unzip();
        if slots.is_empty() {
            return;
        }
        ids.extend([std::process::id()].into_iter().chain(self.pool.compiler.process.get()));
        let sizes = usage::memory_bytes(&ids);
        self.memory.worker_bytes = sizes[slots.len()];
        self.memory.compiler_bytes = sizes.get(slots.len() + 1).copied().unwrap_or(0);
        let mut uses = Vec::new();
        for (slot, bytes) in slots.iter().copied().zip(sizes.iter().copied()) {
            let run = self.assignments[slot].filter(|it| it.state == RunState::Running);
            let usage = match run.filter(|it| !it.memory.is_native) {
                None => SlotUse::Idle,
                Some(run) => {
                    self.memory.peaks.record(run.memory.job, bytes);
                    let is_active = self.modes[slot].is_active();
                    (if is_active { SlotUse::Running } else { SlotUse::Suspended })(Span(
                        run.cpu_ms,
                    ))
                }
            };
            uses.push((usage, slot, bytes));
        }
        let MemoryMeter { worker_bytes, compiler_bytes, .. } = self.memory;
        let native = self.needs().filter(|it| it.is_native).map(|it| it.declared_bytes);
        let other_bytes = native.fold(worker_bytes + compiler_bytes, u64::saturating_add);
        let limit = self.memory_limit();
        for (slot, eviction) in limit.evictions(uses, (other_bytes, worker_bytes)) {
            if let Some(run) = &mut self.assignments[slot] {
                let needed_bytes = self.memory.peaks.of(&run.memory.job) + worker_bytes;
                run.declined =
                    (eviction == Eviction::Decline).then_some((needed_bytes, limit.bytes));
                tracing::info!(slot, "stopping a program, because the memory limit is reached");
            }
            self.modes[slot] = SlotMode::Evicted;
            self.pool.kill(slot);
        }
    }

    /// Whether the memory suffices for the assigned programs, the compiler and one `further`
    /// program. Nothing waits on an empty machine, since no memory would become free.
    pub(super) fn has_memory_for(&self, further: Option<MemoryNeed>) -> bool {
        // The tier's compiler waits for the other one.
        let compiler = self.pool.compiler.memory_bytes().or_else(|| self.tier.memory_bytes());
        let needs = || self.needs().chain(further);
        let declared = || needs().map(|it| it.declared_bytes).chain(compiler);
        let measured = needs().map(|it| self.memory.expected_bytes(it));
        let measured = measured.chain(compiler.map(|_| self.memory.compiler_bytes));
        declared().count() <= 1
            || self.config.memory_budget().admits(declared())
                && measured.fold(self.memory.worker_bytes, u64::saturating_add)
                    <= self.memory_limit().bytes
    }

    /// How many programs like the assigned ones fit into memory, if that limits them.
    pub(super) fn memory_concurrency(&self) -> Option<u32> {
        let declared =
            self.config.memory_budget().concurrency(self.needs().map(|it| it.declared_bytes));
        let total =
            self.needs().map(|it| self.memory.expected_bytes(it)).fold(0, u64::saturating_add);
        let measured =
            self.memory_limit().bytes.saturating_mul(self.busy_slots() as u64).checked_div(total);
        let measured = measured.and_then(|count| u32::try_from(count.max(1)).ok());
        declared.into_iter().chain(measured.filter(|count| *count < self.config.slots.get())).min()
    }

    fn needs(&self) -> impl Iterator<Item = MemoryNeed> {
        self.assignments.iter().flatten().map(|it| it.memory)
    }
}

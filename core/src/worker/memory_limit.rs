//! Enforces the owner's memory limit on measured use.
//!
//! [`MemoryBudget`](super::memory::MemoryBudget) admits programs by their declared memory. A
//! process also holds its unit's files and compiled code, which only a measurement covers.

use std::collections::BTreeMap;

use crate::base::digest::Digest;
use crate::base::time::Span;

/// The part of the worker's own memory that can make it decline a unit. More than this is
/// temporary, and belongs to another job that is loading.
const WORKER_BYTES_MAX: u64 = 64 << 20;

/// The number of jobs whose peaks are kept.
const JOBS_MAX: usize = 256;

/// A limit on the memory of a worker and all its processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryLimit {
    /// The limit.
    pub bytes: u64,
    /// Whether the owner has set it. A single program may exceed the default.
    pub is_strict: bool,
}

/// A slot's process. The order is that of eviction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SlotUse {
    /// It waits for a unit.
    Idle,
    /// Its unit is suspended, after this much CPU time.
    Suspended(Span),
    /// Its unit is running, and has used this much CPU time.
    Running(Span),
}

/// Why a slot's process must end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Eviction {
    /// Its unit, if any, resumes later.
    MakeRoom,
    /// Its unit does not fit even by itself.
    Decline,
}

impl MemoryLimit {
    /// Whether a process of this size may run by itself, beside a worker of `worker_bytes`.
    #[must_use]
    pub fn fits(self, bytes: u64, worker_bytes: u64) -> bool {
        !self.is_strict || bytes.saturating_add(worker_bytes.min(WORKER_BYTES_MAX)) <= self.bytes
    }

    /// Selects the processes to end, from each slot's use and size. `other_bytes` is the memory
    /// that ending a slot cannot free, of which `worker_bytes` is the worker's own.
    #[must_use]
    pub fn evictions(
        self,
        mut slots: Vec<(SlotUse, usize, u64)>,
        (other_bytes, worker_bytes): (u64, u64),
    ) -> Vec<(usize, Eviction)> {
        slots.sort_unstable();
        let mut total = slots.iter().fold(other_bytes, |sum, slot| sum.saturating_add(slot.2));
        let mut evictions = Vec::new();
        for (position, (usage, slot, bytes)) in slots.iter().copied().enumerate() {
            let is_last_unit = position + 1 == slots.len() && usage != SlotUse::Idle;
            if total <= self.bytes || is_last_unit && self.fits(bytes, worker_bytes) {
                break;
            }
            let is_declined = is_last_unit && matches!(usage, SlotUse::Running(_));
            evictions
                .push((slot, if is_declined { Eviction::Decline } else { Eviction::MakeRoom }));
            total = total.saturating_sub(bytes);
        }
        evictions
    }
}

/// The largest measured process of each job. An evicted unit therefore waits until it fits.
#[derive(Clone, Debug, Default)]
pub struct MemoryPeaks(BTreeMap<Digest, u64>);

impl MemoryPeaks {
    /// Records a measurement for the job with this manifest.
    pub fn record(&mut self, job: Digest, bytes: u64) {
        if self.0.len() >= JOBS_MAX && !self.0.contains_key(&job) {
            self.0.clear();
        }
        let peak = self.0.entry(job).or_default();
        *peak = bytes.max(*peak);
    }

    /// The job's peak, or 0 before its first measurement.
    #[must_use]
    pub fn of(&self, job: &Digest) -> u64 {
        self.0.get(job).copied().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::Eviction::{Decline, MakeRoom};
    use super::SlotUse::{Idle, Running, Suspended};
    use super::*;

    const MIB: u64 = 1 << 20;
    const STRICT: MemoryLimit = MemoryLimit { bytes: 1_000 * MIB, is_strict: true };

    fn evictions(limit: MemoryLimit, slots: &[(SlotUse, u64)], own: u64) -> Vec<(usize, Eviction)> {
        let slots = slots.iter().enumerate().map(|(slot, (usage, mib))| (*usage, slot, mib * MIB));
        limit.evictions(slots.collect(), (own * MIB, own * MIB))
    }

    #[test]
    fn eviction_loses_the_least_work() {
        let [old, new, paused] = [Running(Span(9)), Running(Span(1)), Suspended(Span(50))];
        let slots = [(old, 300), (new, 300), (paused, 300), (Idle, 50)];
        assert_eq!(evictions(STRICT, &slots, 50), []);
        assert_eq!(evictions(STRICT, &slots, 51), [(3, MakeRoom)]);
        assert_eq!(evictions(STRICT, &slots, 401), [(3, MakeRoom), (2, MakeRoom), (1, MakeRoom)]);
    }

    #[test]
    fn last_unit_is_declined_only_for_its_own_size() {
        let running = Running(Span(1));
        assert_eq!(evictions(STRICT, &[(running, 900)], 500), [], "another job is loading");
        assert_eq!(evictions(STRICT, &[(running, 990)], 20), [(0, Decline)]);
        assert_eq!(evictions(STRICT, &[(Suspended(Span(1)), 990)], 20), [(0, MakeRoom)]);
        assert_eq!(evictions(STRICT, &[(Idle, 900)], 500), [(0, MakeRoom)]);
    }

    #[test]
    fn one_program_may_exceed_the_default() {
        let default = MemoryLimit { is_strict: false, ..STRICT };
        let slots = [(Running(Span(2)), 2_000), (Running(Span(1)), 1)];
        assert_eq!(evictions(default, &slots, 20), [(1, MakeRoom)]);
        assert_eq!(evictions(default, &[(Suspended(Span(1)), 2_000)], 20), []);
    }

    #[test]
    fn peaks_only_grow() {
        let (mut peaks, job) = (MemoryPeaks::default(), Digest([1; 32]));
        [5, 9, 7].into_iter().for_each(|bytes| peaks.record(job, bytes));
        assert_eq!([peaks.of(&job), peaks.of(&Digest([2; 32]))], [9, 0]);
    }
}

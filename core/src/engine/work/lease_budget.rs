//! Limits how much work a host leases at a time: enough that no slot waits for the network, but not
//! so much that other hosts idle.

use crate::api::settings::LeaseSizing;
use crate::base::counter;
use crate::base::id::HostId;
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::schedule::host_tracker::{Capacity, PREFETCH};

/// A longer unit is not queued behind a busy slot, unless it has files to prefetch. Leasing it a
/// moment later costs little, and a long queued unit could delay the end of its job.
const QUEUED_RUN_MAX: Span = Span::minutes(1);

/// The amount of work that a host may still lease in one request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaseBudget {
    /// The remaining number of leases.
    leases: usize,
    metered: Option<Metered>,
}

/// The limits that depend on run-time estimates.
#[derive(Clone, Copy, Debug)]
struct Metered {
    slots: usize,
    free_slots: usize,
    host: HostId,
    /// The number of slots that a unit of the current job holds.
    cores: usize,
    /// The slots that the current job's units can get: the free ones, and those of narrower units,
    /// which the worker would suspend (`worker/cores.rs`).
    reachable_slots: usize,
    /// The slots of the wide units that this request has chosen so far.
    wide_slots: usize,
    /// The run time that still fits into the host's queue.
    queue_time: Span,
    /// The number of the current job's units that may still be queued.
    queue_units: usize,
    /// Whether the current job's units have their own input files.
    has_files: bool,
    /// See [`LeaseBudget::reserve_next_slot`].
    is_reserved: bool,
    /// See [`LeaseBudget::is_fragmented`].
    is_fragmented: bool,
}

impl Metered {
    /// The number of the current job's units that could start immediately.
    fn startable(&self) -> usize {
        self.free_slots.div_ceil(self.cores).min(self.reachable_slots / self.cores)
    }

    /// The share of the queue that a unit with the estimated run time `run` takes.
    fn queue_share(&self, run: Option<Span>) -> Span {
        Span(run.unwrap_or(PREFETCH).min(PREFETCH).0 * self.cores as u64)
    }
}

impl LeaseBudget {
    /// Creates the budget for a host that requests `leases` leases.
    pub(crate) fn new(host: &Host, leases: usize, cx: &Context<'_>) -> Self {
        let metered = match cx.settings.lease_sizing() {
            LeaseSizing::AsAsked => None,
            LeaseSizing::Metered => {
                let Capacity { slots, free_slots, queued } = cx.tracker.capacity(host);
                let queue_time = Span(PREFETCH.0.saturating_mul(slots as u64)).minus(queued);
                Some(Metered {
                    slots,
                    free_slots,
                    host: host.id,
                    cores: 1,
                    reachable_slots: free_slots,
                    wide_slots: 0,
                    queue_time,
                    queue_units: 0,
                    has_files: false,
                    is_reserved: false,
                    is_fragmented: false,
                })
            }
        };
        Self { leases, metered }
    }

    /// Makes `job` the current job, and sets its limits.
    ///
    /// No slot queues more than half of its share of the remaining units, so that the last units
    /// start at about the same time everywhere (Polychronopoulos and Kuck, *Guided
    /// self-scheduling*, 1987). While the job has few reports, few units are queued, because the
    /// next ones may be a thousand times longer.
    pub(crate) fn start_job(&mut self, job: &Job, cx: &Context<'_>) {
        let Some(metered) = &mut self.metered else { return };
        let remaining = job.counts.waiting.saturating_add(job.counts.open);
        // With generations, only one generation's replicas can run at the same time.
        let concurrent = |units: u32| units.saturating_mul(job.policy.quorum.into());
        let runnable = remaining.min(job.workflow.generation_units.map_or(remaining, concurrent));
        let share = runnable as usize / (2 * cx.tracker.slots());
        // A host that serves several projects announces only this project's share of its slots.
        metered.cores = usize::from(job.requirement.kind.cores()).min(metered.slots).max(1);
        let fixed = || cx.tracker.slots_fixed_for(metered.host, metered.cores) + metered.wide_slots;
        metered.reachable_slots = match metered.cores {
            1 => metered.free_slots,
            _ => metered.slots.saturating_sub(fixed()),
        };
        let samples = cx.estimates.sample_count(job.id) as usize;
        metered.has_files = job.file_axis.is_some();
        metered.queue_units = share.saturating_mul(metered.slots).min(samples.max(metered.slots));
        metered.is_fragmented |= metered.cores > 1 && remaining > 0;
    }

    /// The number of units that fit, if each has the estimated run time `run`.
    pub(crate) fn count(&self, run: Option<Span>) -> usize {
        let Some(metered) = &self.metered else { return self.leases };
        let run = metered.queue_share(run).0.max(1);
        let queue_units = usize::try_from(metered.queue_time.0.div_ceil(run)).unwrap_or(usize::MAX);
        metered.startable().saturating_add(queue_units.min(metered.queue_units)).min(self.leases)
    }

    /// Whether a unit of the current job fits, given its estimated run time.
    pub(crate) fn fits(&self, run: Option<Span>) -> bool {
        let is_queued = self.metered.is_some_and(|it| it.startable() == 0 && !it.has_files);
        let is_too_long = is_queued && run.is_some_and(|run| run > QUEUED_RUN_MAX);
        !self.is_full() && !is_too_long
    }

    /// Whether a unit could start immediately, or could use its time in the queue to fetch files.
    pub(crate) fn has_free_slot(&self) -> bool {
        !self.is_full() && self.metered.is_none_or(|it| it.startable() > 0 || it.has_files)
    }

    /// Deducts a unit with the estimated run time `run`.
    pub(crate) fn consume(&mut self, run: Option<Span>) {
        self.leases = counter::minus(self.leases, 1);
        let Some(metered) = &mut self.metered else { return };
        if metered.startable() > 0 {
            metered.free_slots = metered.free_slots.saturating_sub(metered.cores);
            metered.reachable_slots -= metered.cores;
            metered.wide_slots += if metered.cores > 1 { metered.cores } else { 0 };
        } else {
            metered.queue_units = metered.queue_units.saturating_sub(1);
            metered.queue_time = metered.queue_time.minus(metered.queue_share(run));
        }
    }

    /// Queues no more units. A unit that may only start in a free slot is waiting for this host,
    /// and would never get one while other jobs keep the queue full.
    pub(crate) fn reserve_next_slot(&mut self) {
        if let Some(metered) = self.metered.as_mut().filter(|it| it.queue_time > Span::ZERO) {
            metered.is_reserved = true;
        }
    }

    /// Whether the engine limits the lease count by run time.
    pub(crate) fn is_metered(&self) -> bool {
        self.metered.is_some()
    }

    /// The remaining number of leases.
    pub(crate) fn leases(&self) -> usize {
        self.leases
    }

    /// Whether no further unit of the current job fits.
    pub(crate) fn is_full(&self) -> bool {
        let is_queue_full = |it: Metered| it.queue_units == 0 || it.queue_time == Span::ZERO;
        let is_at_limit = self.metered.is_some_and(|it| it.startable() == 0 && is_queue_full(it));
        self.is_exhausted() || is_at_limit
    }

    /// Whether no further unit of any job fits.
    pub(crate) fn is_exhausted(&self) -> bool {
        let is_queue_full =
            |it: Metered| it.free_slots == 0 && (it.queue_time == Span::ZERO || it.is_reserved);
        self.leases == 0 || self.metered.is_some_and(is_queue_full)
    }

    /// The number of free slots for which the host still wants leases.
    pub(crate) fn idle_slots(&self) -> usize {
        self.metered.map_or(0, |metered| metered.free_slots.min(self.leases))
    }

    /// Whether a job's units are wide, so that they may not fit although slots are free. The host
    /// is then due for a refill whenever one of its leases ends.
    pub(crate) fn is_fragmented(&self) -> bool {
        self.metered.is_some_and(|metered| metered.is_fragmented)
    }

    /// If all slots are busy: the amount of queued work below which the host is due for a refill.
    /// That is half of its queue if the queue is full, and otherwise zero.
    pub(crate) fn refill_threshold(&self) -> Option<Span> {
        let metered = self.metered.filter(|metered| metered.free_slots == 0)?;
        let is_queue_full = metered.queue_time == Span::ZERO;
        let half = Span(PREFETCH.0.saturating_mul(metered.slots as u64) / 2);
        Some(if is_queue_full { half } else { Span::ZERO })
    }
}

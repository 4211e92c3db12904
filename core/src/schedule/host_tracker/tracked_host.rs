//! One tracked host: its connection state and its leases, in the order it will run them.

use std::collections::BTreeMap;

use crate::base::counter;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::time::{Span, Timestamp};
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;

/// The amount of work that a host queues per slot, so that no slot waits for the network.
pub const PREFETCH: Span = Span::seconds(10);

/// A stalled lease is assumed to stay stalled as long again as it has been, and at least this long.
const STALL_MIN: Span = Span::seconds(30);

/// Minimum time between two recalls from the same host.
const RECALL_INTERVAL: Span = Span::seconds(5);

/// The state that a host announces when it connects, and whenever that state changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Presence {
    /// The announcing host.
    pub host: HostId,
    /// The number of replicas that it can run concurrently now; 0 while it is paused.
    pub slots: u16,
    /// Whether it returns unstarted replicas when they are recalled.
    pub gives_back: bool,
    /// The most cores that one unit can get now. With several projects, `slots` is only a share.
    pub cores: u16,
}

/// A leased replica and its expected remaining time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingReplica {
    /// The leased replica.
    pub replica: ReplicaId,
    /// The lease holder.
    pub host: HostId,
    /// The estimated run time, once started.
    pub run: Span,
    /// The estimated time until the replica ends, including time in the host's queue.
    pub left: Span,
}

/// A host's slots and queued work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Capacity {
    /// The number of slots.
    pub slots: usize,
    /// The number of slots without a lease.
    pub free_slots: usize,
    /// The estimated run time of the leases that are waiting for a slot.
    pub queued: Span,
}

/// The number of leases that the tracked hosts hold, per job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LeaseCounts(BTreeMap<JobId, usize>);

impl LeaseCounts {
    pub(super) fn contains(&self, job: JobId) -> bool {
        self.0.contains_key(&job)
    }

    fn add(&mut self, replica: ReplicaId) {
        *self.0.entry(replica.unit.job).or_default() += 1;
    }

    fn remove(&mut self, replica: ReplicaId) {
        let count = self.0.entry(replica.unit.job).or_default();
        *count = counter::minus(*count, 1);
        if *count == 0 {
            self.0.remove(&replica.unit.job);
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TrackedHost {
    /// The number of replicas that it can run concurrently now.
    slots: u16,
    /// The most cores that one unit can get now; at least 1.
    pub(super) cores: u16,
    pub(super) is_connected: bool,
    supports_recall: bool,
    /// The number of slots that its last request left empty.
    pub(super) idle_slots: u16,
    /// If set, the host is due for a refill when it has a free slot, or less queued work than this.
    pub(super) refill_threshold: Option<Span>,
    pub(super) recalled_at: Option<Timestamp>,
    pub(super) availability: AvailabilityForecast,
    leases: Vec<TrackedLease>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct TrackedLease {
    replica: ReplicaId,
    run: Span,
    /// The number of slots that it holds.
    cores: u16,
    started_at: Option<Timestamp>,
    /// The time since which its host has been disconnected, paused, or short of its cores.
    stalled_since: Option<Timestamp>,
}

impl TrackedHost {
    /// Creates a host that is not known to be connected, such as a lease holder after a restart.
    pub(super) fn new() -> Self {
        Self {
            slots: 0,
            cores: u16::MAX,
            is_connected: false,
            supports_recall: false,
            idle_slots: 0,
            refill_threshold: None,
            recalled_at: None,
            availability: AvailabilityForecast::ALWAYS,
            leases: Vec::new(),
        }
    }

    pub(super) fn connect(&mut self, presence: Presence) {
        (self.is_connected, self.slots, self.cores) = (true, presence.slots, presence.cores.max(1));
        self.supports_recall = presence.supports_recall();
        self.idle_slots = self.idle_slots.min(presence.slots);
    }

    pub(super) fn disconnect(&mut self) {
        (self.is_connected, self.idle_slots, self.refill_threshold) = (false, 0, None);
    }

    /// Marks a host that sent a request as connected, with `default_slots` if it announced none.
    pub(super) fn ensure_connected(&mut self, default_slots: u16) {
        if !self.is_connected {
            (self.is_connected, self.slots) = (true, default_slots);
        }
    }

    pub(super) fn add_lease(
        &mut self,
        replica: ReplicaId,
        (run, cores): (Span, u16),
        counts: &mut LeaseCounts,
    ) {
        self.release(|lease| lease == replica, counts);
        counts.add(replica);
        self.leases.push(TrackedLease::new(replica, run, cores));
        self.idle_slots = 0;
    }

    /// Sets the cores of the leases of the listed jobs.
    pub(super) fn restore_cores(&mut self, cores: &BTreeMap<JobId, u16>) {
        for lease in &mut self.leases {
            lease.cores = cores.get(&lease.replica.unit.job).copied().unwrap_or(lease.cores);
        }
    }

    /// Drops ended leases and adds untracked ones. Returns whether the host is due for a refill.
    pub(super) fn sync(&mut self, host: &Host, now: Timestamp, counts: &mut LeaseCounts) -> bool {
        let old_count = self.leases.len();
        self.release(|lease| host.lease(lease).is_none(), counts);
        let has_fewer = self.leases.len() < old_count;
        if self.leases.len() < host.leases.len() {
            self.add_untracked(host, counts);
        }
        self.advance(now);
        has_fewer && self.take_refill()
    }

    fn release(&mut self, has_ended: impl Fn(ReplicaId) -> bool, counts: &mut LeaseCounts) {
        let ended = self.leases.extract_if(.., |lease| has_ended(lease.replica));
        ended.for_each(|lease| counts.remove(lease.replica));
    }

    fn add_untracked(&mut self, host: &Host, counts: &mut LeaseCounts) {
        for replica in host.leases.iter().map(|lease| lease.replica) {
            if !self.leases.iter().any(|lease| lease.replica == replica) {
                counts.add(replica);
                self.leases.push(TrackedLease::new(replica, PREFETCH, 1));
            }
        }
    }

    /// Records which leases are stalled, and assumes that queued ones start when slots are free.
    pub(super) fn advance(&mut self, now: Timestamp) {
        let is_active = self.active_slots() > 0;
        for lease in &mut self.leases {
            lease.set_stalled(!is_active || lease.cores > self.cores, now);
        }
        let started = self.slots_held(|lease| lease.started_at.is_some());
        let mut free = usize::from(self.active_slots()).saturating_sub(started);
        let may_start = |it: &TrackedLease| it.started_at.is_none() && it.stalled_since.is_none();
        for lease in self.leases.iter_mut().filter(|lease| may_start(lease)) {
            if free == 0 {
                break;
            }
            lease.started_at = Some(now);
            free = free.saturating_sub(lease.cores.into());
        }
    }

    /// The slots of the matching leases. One that is too wide to run holds none.
    fn slots_held(&self, matches: impl Fn(&TrackedLease) -> bool) -> usize {
        let leases = self.leases.iter().filter(|it| it.cores <= self.cores && matches(it));
        leases.map(|it| usize::from(it.cores)).sum()
    }

    /// The slots of the leases that a unit with this many cores cannot displace.
    pub(super) fn slots_fixed_for(&self, cores: usize) -> usize {
        self.slots_held(|lease| usize::from(lease.cores) >= cores)
    }

    pub(super) fn active_slots(&self) -> u16 {
        if self.is_connected { self.slots } else { 0 }
    }

    pub(super) fn is_paused(&self) -> bool {
        self.is_connected && self.slots == 0
    }

    pub(super) fn is_unused(&self) -> bool {
        !self.is_connected && self.leases.is_empty()
    }

    fn queued(&self) -> impl DoubleEndedIterator<Item = &TrackedLease> {
        self.leases.iter().filter(|lease| lease.started_at.is_none())
    }

    pub(super) fn has_leases(&self) -> bool {
        !self.leases.is_empty()
    }

    pub(super) fn has_queued(&self) -> bool {
        self.queued().next().is_some()
    }

    /// The queued work. Each lease counts as at most [`PREFETCH`] for each of its slots.
    fn queued_work(&self) -> Span {
        Span(self.queued().map(|lease| lease.run.min(PREFETCH).0 * u64::from(lease.cores)).sum())
    }

    pub(super) fn capacity(&self, default_slots: u16) -> Capacity {
        let slots = usize::from(if self.is_connected { self.slots } else { default_slots });
        let free_slots = slots.saturating_sub(self.slots_held(|_| true));
        Capacity { slots, free_slots, queued: self.queued_work() }
    }

    /// Returns whether the host is due for a refill, and if so clears its threshold.
    fn take_refill(&mut self) -> bool {
        let has_free = self.slots_held(|_| true) < usize::from(self.active_slots());
        let is_due = self.refill_threshold.is_some_and(|min| has_free || self.queued_work() < min);
        if is_due {
            self.refill_threshold = None;
        }
        is_due
    }

    pub(super) fn may_recall(&self, now: Timestamp) -> bool {
        let is_allowed = self.recalled_at.is_none_or(|at| now.since(at) >= RECALL_INTERVAL);
        self.is_connected && self.supports_recall && is_allowed
    }

    /// The unstarted replicas, in reverse queue order.
    pub(super) fn unstarted(&self, host: HostId, now: Timestamp) -> Vec<PendingReplica> {
        let started: usize = self.leases.len() - self.queued().count();
        let mut replicas: Vec<PendingReplica> = self.pending(host, now).skip(started).collect();
        replicas.reverse();
        replicas
    }

    /// All leased replicas, each with the time for which it has run.
    pub(super) fn elapsed(&self, now: Timestamp) -> impl Iterator<Item = (ReplicaId, Span)> {
        self.leases.iter().map(move |it| (it.replica, it.elapsed(now)))
    }

    /// All leased replicas in execution order, each with its estimated remaining time.
    pub(super) fn pending(
        &self,
        host: HostId,
        now: Timestamp,
    ) -> impl Iterator<Item = PendingReplica> {
        let slots = u64::from(self.slots.max(1));
        let started = self.leases.iter().filter(|lease| lease.started_at.is_some());
        let queued = self.queued().scan(Span::ZERO, move |work_ahead, lease| {
            let left = Span(work_ahead.0 / slots).plus(lease.run);
            *work_ahead = work_ahead.plus(lease.run);
            Some((lease, left))
        });
        let running = started.map(move |lease| (lease, lease.time_left(now)));
        let next_free = running.clone().map(|(_, left)| left).min().unwrap_or_default();
        let queued = queued.map(move |(lease, left)| (lease, left.plus(next_free)));
        running.chain(queued).map(move |(lease, left)| PendingReplica {
            replica: lease.replica,
            host,
            run: lease.run,
            left: left.plus(lease.stall_left(now)),
        })
    }
}

impl TrackedLease {
    fn new(replica: ReplicaId, run: Span, cores: u16) -> Self {
        Self { replica, run, cores, started_at: None, stalled_since: None }
    }

    /// Starts or ends a stall. Its length does not count as run time.
    fn set_stalled(&mut self, is_stalled: bool, now: Timestamp) {
        if is_stalled {
            self.stalled_since = self.stalled_since.or(Some(now));
        } else if let Some(since) = self.stalled_since.take() {
            self.started_at = self.started_at.map(|at| at.plus(now.since(since)));
        }
    }

    fn stall_left(&self, now: Timestamp) -> Span {
        self.stalled_since.map_or(Span::ZERO, |since| now.since(since).max(STALL_MIN))
    }

    fn elapsed(&self, now: Timestamp) -> Span {
        self.started_at.map_or(Span::ZERO, |at| self.stalled_since.unwrap_or(now).since(at))
    }

    /// The estimated remaining run time. An overdue lease is assumed to need half its elapsed time.
    fn time_left(&self, now: Timestamp) -> Span {
        let elapsed = self.elapsed(now);
        if elapsed < self.run { self.run.minus(elapsed) } else { Span(elapsed.0 / 2) }
    }
}

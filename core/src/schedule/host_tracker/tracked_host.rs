//! One tracked host: its connection state and its leases, in the order it will run them.

use std::collections::BTreeMap;

use crate::base::counter;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::time::{Span, Timestamp};
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;

/// Work that a host keeps in store for each slot, beyond what runs: enough that no slot waits for the network.
pub const STOCK: Span = Span::seconds(10);

/// Who is away is taken to stay away for as long again as it has been, and at least so long.
const AWAY_MIN: Span = Span::seconds(30);

/// A host that was called to give something back is not called again before.
const CALL_AGAIN: Span = Span::seconds(5);

/// What a host says of itself when it comes, and when that changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Presence {
    /// Who.
    pub host: HostId,
    /// How many replicas it computes side by side now; 0 while it rests.
    pub slots: u16,
    /// Whether it gives back what it has not begun, when it is called to.
    pub gives_back: bool,
}

/// A leased replica and its expected remaining time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingReplica {
    /// What it holds.
    pub replica: ReplicaId,
    /// Who holds it.
    pub host: HostId,
    /// How long it takes, once it is begun.
    pub run: Span,
    /// How long it is likely to be still until it ends.
    pub left: Span,
}

/// How many leases of each job the tracked hosts hold.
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

/// The state of one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TrackedHost {
    /// Replicas that it computes side by side now.
    slots: u16,
    /// Whether it is connected.
    pub(super) is_here: bool,
    gives_back: bool,
    /// Slots for which there was nothing when it asked.
    pub(super) lacks: u16,
    /// It was served, and may have more when less than this is in store, or nothing is in a slot.
    pub(super) served_until: Option<Span>,
    /// Since when it computes nothing, being away or at rest.
    still_since: Option<Timestamp>,
    pub(super) called_at: Option<Timestamp>,
    pub(super) outlook: AvailabilityForecast,
    held: Vec<Held>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Held {
    replica: ReplicaId,
    run: Span,
    begun_at: Option<Timestamp>,
}

impl TrackedHost {
    /// A host of which only leases are known, as after a restart: it may be here or not.
    pub(super) fn unmet(now: Timestamp) -> Self {
        Self {
            slots: 0,
            is_here: false,
            gives_back: false,
            lacks: 0,
            served_until: None,
            still_since: Some(now),
            called_at: None,
            outlook: AvailabilityForecast::ALWAYS,
            held: Vec::new(),
        }
    }

    pub(super) fn comes(&mut self, presence: Presence, now: Timestamp) {
        if presence.slots > 0 {
            self.goes_on(now);
        }
        (self.is_here, self.slots) = (true, presence.slots);
        self.gives_back = presence.gives_back;
        self.lacks = self.lacks.min(presence.slots);
        if presence.slots == 0 {
            self.still_since = self.still_since.or(Some(now));
        }
    }

    pub(super) fn goes(&mut self, now: Timestamp) {
        (self.is_here, self.lacks, self.served_until) = (false, 0, None);
        self.still_since = self.still_since.or(Some(now));
    }

    /// It asks, so it is here, with its `usual` slots if it never said how many.
    pub(super) fn meet(&mut self, usual: u16, now: Timestamp) {
        if !self.is_here {
            self.goes_on(now);
            (self.is_here, self.slots) = (true, usual);
        }
    }

    /// What it had begun goes on where it stood still.
    fn goes_on(&mut self, now: Timestamp) {
        let Some(since) = self.still_since.take() else { return };
        let paused = now.since(since);
        let begun = self.held.iter_mut().filter_map(|held| held.begun_at.as_mut());
        begun.for_each(|at| *at = at.plus(paused));
    }

    pub(super) fn take(&mut self, replica: ReplicaId, run: Span, leases: &mut LeaseCounts) {
        self.release(|held| held == replica, leases);
        leases.add(replica);
        self.held.push(Held { replica, run, begun_at: None });
        self.lacks = 0;
    }

    /// Forgets what it holds no lease on any more, and takes up what nobody has told of; whether it may have more now.
    pub(super) fn keep(&mut self, host: &Host, now: Timestamp, leases: &mut LeaseCounts) -> bool {
        let before = self.held.len();
        self.release(|held| host.lease(held).is_none(), leases);
        let is_less = self.held.len() < before;
        if self.held.len() < host.leases.len() {
            self.find(host, leases);
        }
        self.begin(now);
        is_less && self.is_hungry()
    }

    fn release(&mut self, is_gone: impl Fn(ReplicaId) -> bool, leases: &mut LeaseCounts) {
        let gone = self.held.extract_if(.., |held| is_gone(held.replica));
        gone.for_each(|held| leases.remove(held.replica));
    }

    fn find(&mut self, host: &Host, leases: &mut LeaseCounts) {
        for lease in &host.leases {
            if !self.held.iter().any(|held| held.replica == lease.replica) {
                leases.add(lease.replica);
                self.held.push(Held { replica: lease.replica, run: STOCK, begun_at: None });
            }
        }
    }

    /// What comes next begins in slots that have nothing to do.
    pub(super) fn begin(&mut self, now: Timestamp) {
        let begun = self.held.iter().filter(|held| held.begun_at.is_some()).count();
        let free = usize::from(self.present_slots()).saturating_sub(begun);
        let waiting = self.held.iter_mut().filter(|held| held.begun_at.is_none());
        waiting.take(free).for_each(|held| held.begun_at = Some(now));
    }

    pub(super) fn present_slots(&self) -> u16 {
        if self.is_here { self.slots } else { 0 }
    }

    pub(super) fn is_resting(&self) -> bool {
        self.is_here && self.slots == 0
    }

    pub(super) fn is_forgettable(&self) -> bool {
        !self.is_here && self.held.is_empty()
    }

    fn waiting(&self) -> impl DoubleEndedIterator<Item = &Held> {
        self.held.iter().filter(|held| held.begun_at.is_none())
    }

    pub(super) fn holds(&self) -> bool {
        !self.held.is_empty()
    }

    pub(super) fn has_stock(&self) -> bool {
        self.waiting().next().is_some()
    }

    /// How much work waits for a slot; what is long counts as no more than a slot may have in store.
    fn stock(&self) -> Span {
        self.waiting().fold(Span::ZERO, |sum, held| sum.plus(held.run.min(STOCK)))
    }

    pub(super) fn room(&self, usual: u16) -> (usize, usize, Span) {
        let slots = usize::from(if self.is_here { self.slots } else { usual });
        (slots, slots.saturating_sub(self.held.len()), self.stock())
    }

    fn is_hungry(&mut self) -> bool {
        let has_free = self.held.len() < usize::from(self.present_slots());
        let is_hungry = self.served_until.is_some_and(|until| has_free || self.stock() < until);
        if is_hungry {
            self.served_until = None;
        }
        is_hungry
    }

    pub(super) fn may_be_called(&self, now: Timestamp) -> bool {
        let is_time = self.called_at.is_none_or(|at| now.since(at) >= CALL_AGAIN);
        self.is_here && self.gives_back && is_time
    }

    /// What it has not begun, the last first, with how long all before that is likely to take.
    pub(super) fn in_store(&self, host: HostId, now: Timestamp) -> Vec<PendingReplica> {
        let begun: usize = self.held.len() - self.waiting().count();
        let mut held: Vec<PendingReplica> = self.held(host, now).skip(begun).collect();
        held.reverse();
        held
    }

    /// What it holds, in the order in which it comes to it, with how long each is likely to take still.
    pub(super) fn held(
        &self,
        host: HostId,
        now: Timestamp,
    ) -> impl Iterator<Item = PendingReplica> {
        let away = self.still_since.map_or(Span::ZERO, |since| now.since(since).max(AWAY_MIN));
        let now = self.still_since.unwrap_or(now);
        let slots = u64::from(self.slots.max(1));
        let begun = self.held.iter().filter(|held| held.begun_at.is_some());
        let waiting = self.waiting().scan(Span::ZERO, move |before, held| {
            let left = Span(before.0 / slots).plus(held.run);
            *before = before.plus(held.run);
            Some((held, left))
        });
        let running = begun.map(move |held| (held, held.left(now)));
        let next_free = self.held.iter().filter(|held| held.begun_at.is_some());
        let next_free = next_free.map(|held| held.left(now)).min().unwrap_or_default();
        let waiting = waiting.map(move |(held, left)| (held, left.plus(next_free)));
        running.chain(waiting).map(move |(held, left)| PendingReplica {
            replica: held.replica,
            host,
            run: held.run,
            left: left.plus(away),
        })
    }
}

impl Held {
    /// What is over its time is taken to need half as long again as it has run.
    fn left(&self, now: Timestamp) -> Span {
        let ran = self.begun_at.map_or(Span::ZERO, |at| now.since(at));
        if ran < self.run { self.run.minus(ran) } else { Span(ran.0 / 2) }
    }
}

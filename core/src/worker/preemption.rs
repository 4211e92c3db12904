//! Decides when a long unit stops at a checkpoint, so that another project gets its share.

use std::collections::BTreeMap;

use crate::api::reply::LeaseGrant;
use crate::base::id::ReplicaId;
use crate::base::time::{Span, Timestamp};

/// The least CPU time that a run gets before it is preempted.
pub const SLICE_MIN: Span = Span::seconds(5);
const SLICE_MAX: Span = Span::minutes(20);

/// A slice is at most this fraction of the time in which the projects have shared the machine. That
/// bounds the relative error of the shares, while switches become rare. A project can lead by two
/// slices, if it gets a slot while another's queue is briefly empty.
const SLICES_MIN: u64 = 120;

/// Writing and reading a checkpoint of this size may cost a few percent of a millisecond.
const CHECKPOINT_BYTES_PER_MS: u64 = 5_000;

/// The CPU time for which a run keeps its slot, given the size of its last checkpoint.
#[must_use]
pub fn time_slice(shared_for: Span, checkpoint_bytes: u64) -> Span {
    let slice = Span(shared_for.0 / SLICES_MIN).clamp(SLICE_MIN, SLICE_MAX);
    slice.max(Span(checkpoint_bytes / CHECKPOINT_BYTES_PER_MS))
}

/// The time that the earlier runs of a lease have taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeUsed {
    /// CPU time.
    pub cpu: Span,
    /// Wall-clock time.
    pub wall: Span,
}

/// The leases of a project that have been preempted.
///
/// A small share must not make a unit miss its deadline. So once a quarter of its time has passed
/// since its first preemption, the unit is *overdue*: it runs first, and to its end.
#[derive(Clone, Debug, Default)]
pub struct Interruptions(BTreeMap<ReplicaId, (TimeUsed, Timestamp)>);

impl Interruptions {
    /// Records a preemption. `used` covers all runs so far.
    pub fn record(&mut self, lease: &LeaseGrant, used: TimeUsed, now: Timestamp) {
        let overdue_at = now.plus(patience(lease));
        self.0.entry(lease.replica).or_insert((used, overdue_at)).0 = used;
    }

    /// Whether the lease's run may be preempted. A dispute waits for a replay.
    #[must_use]
    pub fn allows(&self, lease: &LeaseGrant, now: Timestamp) -> bool {
        let is_overdue = self.0.get(&lease.replica).is_some_and(|(_, at)| now >= *at);
        lease.replay.is_none() && patience(lease) > SLICE_MIN && !is_overdue
    }

    /// Whether any lease is overdue.
    #[must_use]
    pub fn has_overdue(&self, now: Timestamp) -> bool {
        self.0.values().any(|(_, at)| now >= *at)
    }

    /// The time that a lease's preempted runs have taken.
    #[must_use]
    pub fn used(&self, replica: ReplicaId) -> TimeUsed {
        self.0.get(&replica).map_or(TimeUsed { cpu: Span::ZERO, wall: Span::ZERO }, |it| it.0)
    }

    /// Forgets the leases that have ended.
    pub fn retain(&mut self, is_open: impl Fn(ReplicaId) -> bool) {
        self.0.retain(|replica, _| is_open(*replica));
    }
}

/// Both deadlines are on the coordinator's clock, so their difference holds on any.
fn patience(lease: &LeaseGrant) -> Span {
    Span(lease.hard_deadline_at.since(lease.deadline_at).0 / 4)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::JobId;
    use crate::schedule::share::Shares;

    /// Simulates one slot in steps of 0.2 s, and returns each project's CPU time.
    fn simulate(shares: [u32; 2], lengths: [Span; 2], total: Span) -> [u64; 2] {
        const STEP: Span = Span(200);
        let mut accounts = Shares::default();
        (0..2).for_each(|project| accounts.set(project, shares[project], Span::ZERO));
        accounts.set_active(&[0, 1].into());
        let (mut used, mut left) = ([0; 2], lengths);
        while used[0] + used[1] < total.0 {
            let project = accounts.next([0, 1]).unwrap();
            let mut charge = accounts.begin(&project, lengths[project].min(SLICE_MIN));
            let mut cpu = Span::ZERO;
            while left[project] > Span::ZERO && used[0] + used[1] < total.0 {
                (cpu, left[project]) = (cpu.plus(STEP), left[project].minus(STEP));
                used[project] += STEP.0;
                accounts.charge(&project, &mut charge, cpu);
                let slice = time_slice(Span(used[0] + used[1]), 0);
                if cpu >= slice && accounts.leads(&project, &(1 - project), slice) {
                    break;
                }
            }
            accounts.end(&project, charge, cpu);
            if left[project] == Span::ZERO {
                left[project] = lengths[project];
            }
        }
        used
    }

    #[test]
    fn shares_hold_whatever_the_lengths_of_units() {
        let lengths = [Span(200), Span::seconds(60), Span::hours(24)];
        for (first, second) in lengths.iter().flat_map(|it| lengths.map(|other| (*it, other))) {
            for minutes in [10, 11, 37, 600] {
                let [large, small] = simulate([3, 1], [first, second], Span::minutes(minutes));
                let percent = large * 100 / small;
                assert!((270..=330).contains(&percent), "{first}, {second}, {minutes}: {percent}");
            }
        }
    }

    #[test]
    fn large_checkpoint_lengthens_the_slice() {
        assert_eq!(time_slice(Span::ZERO, 1 << 20), SLICE_MIN);
        assert_eq!(time_slice(Span::ZERO, 1_000_000_000), Span::seconds(200));
    }

    #[test]
    fn preempted_lease_becomes_overdue_long_before_its_deadline() {
        let lease = LeaseGrant {
            inputs: None,
            expected_cpu: None,
            allows_tier: false,
            replica: JobId(1).unit(0).replica(0),
            deadline_at: Timestamp(0),
            hard_deadline_at: Timestamp(0).plus(Span::hours(4)),
            resume_from: None,
            replay: None,
            raised: Default::default(),
        };
        let at = |minutes| Timestamp(0).plus(Span::minutes(minutes));
        let used = TimeUsed { cpu: SLICE_MIN, wall: SLICE_MIN };
        let mut interruptions = Interruptions::default();
        interruptions.record(&lease, used, at(1));
        interruptions.record(&lease, used, at(50));
        assert!(interruptions.allows(&lease, at(60)) && !interruptions.has_overdue(at(60)));
        assert!(!interruptions.allows(&lease, at(61)) && interruptions.has_overdue(at(61)));
        interruptions.retain(|_| false);
        assert!(!interruptions.has_overdue(at(61)));
    }
}

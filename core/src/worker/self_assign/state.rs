//! Decides how many units to self-assign, and numbers their replicas until they are claimed.

use super::CHOSEN_MAX;
use crate::base::id::{ReplicaId, UnitId};
use crate::base::time::Span;

/// Default outage length after which a host self-assigns. Most restarts and network failures are
/// shorter, and a host usually holds a few minutes of work.
pub const AWAY_AFTER: Span = Span::minutes(5);

/// A placeholder replica number that no coordinator issues.
const UNNUMBERED: u16 = u16::MAX;

/// The placeholder replica of a self-assigned unit, until a coordinator leases it.
#[must_use]
pub fn unnumbered(unit: UnitId) -> ReplicaId {
    unit.replica(UNNUMBERED)
}

/// Whether the replica is self-assigned and not yet leased.
#[must_use]
pub fn is_unnumbered(replica: ReplicaId) -> bool {
    replica.number == UNNUMBERED
}

/// Tracks whether another search for units could find any.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Choosing {
    /// The last search found too few units. Repeating it would find no more.
    is_exhausted: bool,
}

impl Choosing {
    /// Allows another search, after a reconnect, a failed unit or a newly loaded job.
    pub fn reset(&mut self) {
        self.is_exhausted = false;
    }

    /// The number of units to pick, given `idle` slots and `chosen` unclaimed units.
    #[must_use]
    pub fn capacity(self, idle: usize, chosen: usize) -> usize {
        if self.is_exhausted { 0 } else { CHOSEN_MAX.saturating_sub(chosen).min(idle) }
    }

    /// Records that a search for `requested` units found `units`.
    pub fn record_search(&mut self, units: usize, requested: usize) {
        self.is_exhausted = units < requested;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::JobId;

    #[test]
    fn limit_follows_idle_slots_and_unclaimed_units() {
        let choosing = Choosing::default();
        assert_eq!([choosing.capacity(4, 0), choosing.capacity(4, CHOSEN_MAX - 1)], [4, 1]);
        assert_eq!([choosing.capacity(4, CHOSEN_MAX), choosing.capacity(0, 0)], [0, 0]);
    }

    #[test]
    fn exhausted_search_pauses_until_reset() {
        let mut choosing = Choosing::default();
        choosing.record_search(4, 4);
        assert_eq!(choosing.capacity(4, 4), 4);
        choosing.record_search(3, 4);
        assert_eq!(choosing.capacity(4, 7), 0);
        choosing.reset();
        assert_eq!(choosing.capacity(4, 7), 4);
    }

    #[test]
    fn unnumbered_replica_is_distinct() {
        let unit = JobId(1).unit(2);
        assert!(is_unnumbered(unnumbered(unit)) && !is_unnumbered(unit.replica(u16::MAX - 1)));
    }
}

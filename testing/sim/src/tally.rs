//! Counters that are updated during a run, because the final store does not contain them.

/// The counters of one population of hosts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PopulationTally {
    /// Identities that the coordinator accepted.
    pub identities: u64,
    /// Suspensions that hosts were notified of.
    pub suspended: u64,
    /// Slot time spent on completed replicas, in milliseconds.
    pub spent_ms: u64,
    /// The part of `spent_ms` that went to replays for disputes.
    pub replayed_ms: u64,
    /// Self-assigned units that the hosts claimed.
    pub chosen: u64,
    /// Claimed units that were refused.
    pub taken: u64,
    /// Slot time spent on work that was aborted or lost, in milliseconds.
    pub dropped_ms: u64,
    /// The part of `dropped_ms` that was lost because a machine was switched off.
    pub cut_off_ms: u64,
}

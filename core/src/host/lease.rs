//! A host's right to compute a replica until a deadline.

use crate::base::id::ReplicaId;
use crate::base::time::Timestamp;
use crate::job::policy::Policy;

/// A lease. It is stored in its host's row, so that a heartbeat for many replicas writes one row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The leased replica.
    pub replica: ReplicaId,
    /// When the lease expires unless it is renewed.
    pub deadline_at: Timestamp,
    /// The deadline that renewals cannot extend.
    pub hard_deadline_at: Timestamp,
    /// The progress that the host reported, in millionths.
    pub progress_ppm: u32,
}

impl Lease {
    /// Creates a lease that starts at `now`.
    #[must_use]
    pub fn new(replica: ReplicaId, policy: &Policy, now: Timestamp) -> Self {
        let hard_deadline_at = now.plus(policy.deadline_ms);
        let deadline_at = now.plus(policy.lease_ms).min(hard_deadline_at);
        Self { replica, deadline_at, hard_deadline_at, progress_ppm: 0 }
    }

    /// Extends the deadline, up to the hard deadline.
    pub fn renew(&mut self, policy: &Policy, now: Timestamp) {
        self.deadline_at = now.plus(policy.lease_ms).min(self.hard_deadline_at);
    }

    /// Whether the deadline has passed.
    #[must_use]
    pub fn is_due(&self, now: Timestamp) -> bool {
        self.deadline_at <= now
    }
}

/// Tells a host to run a step program up to a given step and report its state, for a dispute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replay {
    /// The number of steps to run.
    pub until_step: u64,
    /// Whether to upload that state as a checkpoint.
    pub keep_state: bool,
}

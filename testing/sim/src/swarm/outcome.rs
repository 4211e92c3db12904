//! The measurements from a simulated swarm.

use super::plan::Plan;

/// The result of one swarm run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Outcome {
    /// The swarm's parameters.
    pub plan: Plan,
    /// The number of honest peers that stayed, all of which should get the blob.
    pub staying: u32,
    /// The number of staying peers that got the blob.
    pub finished: u32,
    /// The median completion time, in seconds.
    pub median_s: f64,
    /// The last completion time, in seconds.
    pub last_s: f64,
    /// Bytes that the origin uploaded.
    pub origin_bytes: u64,
    /// Bytes that staying peers received and discarded.
    pub wasted_bytes: u64,
    /// The number of peers that were caught sending corrupt data.
    pub caught: u32,
    /// The number of hostile peers.
    pub hostile: u32,
    /// The number of events handled.
    pub events: u64,
}

impl Outcome {
    /// The last completion time, relative to the lower bound.
    #[must_use]
    pub fn last_over_bound(&self) -> f64 {
        self.last_s / self.plan.bound_s()
    }

    /// The origin's upload, in copies of the blob.
    #[must_use]
    pub fn origin_copies(&self) -> f64 {
        self.origin_bytes as f64 / self.plan.size_bytes as f64
    }

    /// The discarded bytes, relative to the bytes that the staying peers needed.
    #[must_use]
    pub fn wasted(&self) -> f64 {
        let needed = f64::from(self.staying.max(1)) * self.plan.size_bytes as f64;
        self.wasted_bytes as f64 / needed
    }
}

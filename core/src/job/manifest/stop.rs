//! The conditions under which a job skips its remaining units.

/// When a job stops early. Only verified results count.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stop {
    /// The pattern of an output. In a job with generations, a unit that writes it ends the
    /// trajectories that read the unit. Otherwise it stops the job.
    pub output: Option<String>,
    /// The number of failed units that stops the job, not counting those that lacked an input.
    pub failures: Option<u32>,
}

impl Stop {
    /// Whether there is no condition.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.output.is_none() && self.failures.is_none()
    }
}

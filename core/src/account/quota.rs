//! A scientist's fair share and resource limits.

use crate::base::size::Size;

/// A scientist's share of processor time, and their optional resource limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quota {
    /// The relative share of CPU time, 0 to [`SHARE_MAX`](crate::schedule::share::SHARE_MAX): 2
    /// gets twice as much as 1, and 0 is served only when no other scientist has work.
    pub share: u32,
    /// The maximum number of open jobs.
    pub jobs_max: Option<u32>,
    /// The maximum number of units that have started and have no result yet.
    pub units_max: Option<u32>,
    /// The maximum total [size](crate::job::Job::stored_bytes) of the scientist's jobs, in bytes.
    pub stored_bytes_max: Option<u64>,
}

/// A change to one field of a quota. `None` removes the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Sets [`Quota::share`].
    Share(u32),
    /// Sets [`Quota::jobs_max`].
    JobsMax(Option<u32>),
    /// Sets [`Quota::units_max`].
    UnitsMax(Option<u32>),
    /// Sets [`Quota::stored_bytes_max`].
    StoredBytesMax(Option<u64>),
}

impl Default for Quota {
    fn default() -> Self {
        Self { share: 1, jobs_max: None, units_max: None, stored_bytes_max: None }
    }
}

/// A submission exceeds the scientist's quota.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Reached {
    /// The limit on open jobs is reached.
    #[error(
        "{name} has reached the limit of open jobs ({open} of {max}); wait for a job to end, \
         cancel one, or ask the operator for a higher quota"
    )]
    Jobs {
        /// The scientist.
        name: String,
        /// The number of open jobs.
        open: u64,
        /// The limit.
        max: u32,
    },
    /// The job would exceed the storage limit.
    #[error(
        "the jobs of {name} use {} of a {} storage quota, and this job needs {} more; delete a \
         job, or ask the operator for a higher quota",
        Size(*.held), Size(*.max), Size(*.needed)
    )]
    Stored {
        /// The scientist.
        name: String,
        /// The bytes that the scientist's jobs occupy.
        held: u64,
        /// The limit, in bytes.
        max: u64,
        /// The bytes that the job would add.
        needed: u64,
    },
    /// A workflow has more stages than jobs may be open.
    #[error(
        "each stage counts as a job, so this workflow needs {stages} open jobs, but {name} may \
         have {max} and has {open}; ask the operator for a higher quota"
    )]
    Stages {
        /// The scientist.
        name: String,
        /// The number of new stages.
        stages: u64,
        /// The number of open jobs.
        open: u64,
        /// The limit.
        max: u32,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quota_errors_name_scientist_limit_and_remedy() {
        let name = || "Ada".to_owned();
        let (held, max) = (49 << 30, 50 << 30);
        for (reached, text) in [
            (
                Reached::Jobs { name: name(), open: 1, max: 1 },
                "Ada has reached the limit of open jobs (1 of 1); wait for a job to end, \
                 cancel one, or ask the operator for a higher quota",
            ),
            (
                Reached::Stored { name: name(), held, max, needed: 2 << 30 },
                "the jobs of Ada use 49 GiB of a 50 GiB storage quota, and this job needs 2 GiB \
                 more; delete a job, or ask the operator for a higher quota",
            ),
        ] {
            assert_eq!(reached.to_string(), text);
        }
    }
}

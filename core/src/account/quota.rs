//! A scientist's fair share and resource limits.

use crate::base::size::Size;

/// A scientist's share of processor time, and their optional resource limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quota {
    /// How much processor time they get beside others who have work: 2 gets twice what 1 gets. 0 to [`SHARE_MAX`](crate::schedule::share::SHARE_MAX); with 0
    /// they are served when nobody else has anything.
    pub share: u32,
    /// How many of their jobs may be open.
    pub jobs_max: Option<u32>,
    /// How many of their units may be under way: begun by somebody, and without a result.
    pub units_max: Option<u32>,
    /// How many bytes [their jobs may hold](crate::job::Job::stored_bytes) together.
    pub stored_bytes_max: Option<u64>,
}

/// One thing that the operator changes. No bound is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Of [`Quota::share`].
    Share(u32),
    /// Of [`Quota::jobs_max`].
    JobsMax(Option<u32>),
    /// Of [`Quota::units_max`].
    UnitsMax(Option<u32>),
    /// Of [`Quota::stored_bytes_max`].
    StoredBytesMax(Option<u64>),
}

impl Default for Quota {
    fn default() -> Self {
        Self { share: 1, jobs_max: None, units_max: None, stored_bytes_max: None }
    }
}

/// A scientist has as much as they may. The text says who, how much that is, and what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Reached {
    /// No other job is taken.
    #[error(
        "open jobs of {name}: {open}, and there may be {max}; wait until one ends, cancel one, or ask the \
         coordinator's owner for more"
    )]
    Jobs {
        /// The scientist.
        name: String,
        /// How many there are.
        open: u64,
        /// How many there may be.
        max: u32,
    },
    /// A job that brings so much is not taken.
    #[error(
        "stored for the jobs of {name}: {}, and there may be {}; this one needs {} more, so ask the coordinator's \
         owner for room",
        Size(*.held), Size(*.max), Size(*.needed)
    )]
    Stored {
        /// The scientist.
        name: String,
        /// What their jobs hold.
        held: u64,
        /// What they may hold.
        max: u64,
        /// What the job would add.
        needed: u64,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_has_reached_a_bound_is_told_whose_it_is_and_what_to_do() {
        let name = || "Ada".to_owned();
        let (held, max) = (49 << 30, 50 << 30);
        for (reached, text) in [
            (
                Reached::Jobs { name: name(), open: 1, max: 1 },
                "open jobs of Ada: 1, and there may be 1; wait until one ends, cancel one, or ask the \
                 coordinator's owner for more",
            ),
            (
                Reached::Stored { name: name(), held, max, needed: 2 << 30 },
                "stored for the jobs of Ada: 49 GiB, and there may be 50 GiB; this one needs 2 GiB more, so ask the \
                 coordinator's owner for room",
            ),
        ] {
            assert_eq!(reached.to_string(), text);
        }
    }
}

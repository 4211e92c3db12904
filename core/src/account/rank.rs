//! Roles of the people who administer a grid.

use std::fmt;

/// An administrative role. Each role includes the rights of those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// May view hosts, scientists, invites and the audit log.
    Look,
    /// May also manage hosts, scientists, invites and all jobs.
    Operate,
    /// May also assign roles and read all results.
    Own,
}

impl fmt::Display for Rank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Look => "look",
            Self::Operate => "operate",
            Self::Own => "own",
        })
    }
}

//! Roles of the people who administer a grid.

use std::fmt;

/// What somebody may do who helps to run a grid. Each rank includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// See machines, scientists, invites and what was decided.
    Look,
    /// Decide about them, and about anybody's jobs.
    Operate,
    /// Decide who helps to run the grid, and read anybody's results.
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

//! The per-project part of a snapshot.

use std::iter::Sum;

use serde::{Deserialize, Serialize};

/// One project that this machine computes for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProjectSummary {
    /// The configured name, or else the coordinator's address.
    pub name: String,
    /// The project's relative share of the machine.
    pub share: u32,
    /// The connection to its coordinator.
    pub coordinator: Coordinator,
    /// The number of slots that it occupies.
    pub slots: usize,
    /// The number of its unfinished units on this machine.
    pub units: usize,
    /// CPU time of its runs that have finished since the start.
    pub computed_ms: u64,
    /// The credit earned in this project.
    pub credit: Credit,
}

/// The connection to a coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coordinator {
    /// The coordinator's address.
    pub place: String,
    /// Whether the stream is open.
    pub is_connected: bool,
    /// The coordinator's reason for temporarily refusing work to this host.
    pub refused: Option<String>,
    /// Any other reason why the worker is not connected.
    #[serde(default)]
    pub away: Option<String>,
}

/// This host's credit in millionths, as last reported by the coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credit {
    /// The total; `None` until the coordinator has reported it.
    pub total_micro: Option<u64>,
    /// The amount earned since the worker started.
    pub since_start_micro: u64,
}

impl Sum for Credit {
    /// The total is `None` only if it is unknown for every project.
    fn sum<I: Iterator<Item = Self>>(credits: I) -> Self {
        credits.fold(Self::default(), |sum, credit| Self {
            total_micro: match (sum.total_micro, credit.total_micro) {
                (Some(sum), Some(more)) => Some(sum.saturating_add(more)),
                (known, None) | (None, known) => known,
            },
            since_start_micro: sum.since_start_micro.saturating_add(credit.since_start_micro),
        })
    }
}

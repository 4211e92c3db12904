//! The part of a receipt that lists the jobs whose results were reused.

use std::fmt;

use manyhands_core::job::Job;
use manyhands_core::query::Reused;
use serde::{Deserialize, Serialize};

/// Results that were computed, verified and credited as part of another job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReuseFacts {
    /// The source job's id.
    pub job: u64,
    /// The digest of the source job's manifest.
    pub manifest: String,
    /// The number of units with a result from that job.
    pub units: u64,
    /// The number of valid replicas of those units.
    pub valid: u64,
}

impl ReuseFacts {
    /// Describes what was reused from `source`.
    #[must_use]
    pub fn new(source: &Job, reused: Reused) -> Self {
        let (units, valid) = (reused.units.into(), reused.valid.into());
        Self { job: source.id.0, manifest: source.manifest.to_string(), units, valid }
    }
}

impl fmt::Display for ReuseFacts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = if self.units == 1 { "unit" } else { "units" };
        write!(f, "{} {noun} reused from job {}", self.units, self.job)
    }
}

//! The part of a receipt that lists the optional inputs which units ran without.

use std::fmt;

use manyhands_core::query::Gap;
use serde::{Deserialize, Serialize};

/// The number of gaps that a receipt's summary names.
const NAMED_MAX: usize = 5;

/// An optional input that a unit ran without.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GapFacts {
    /// The unit's index.
    pub unit: u32,
    /// The job of the unit that did not provide the input.
    pub source_job: u64,
    /// That unit's index.
    pub source_unit: u32,
    /// The output's name or pattern.
    pub output: String,
    /// How that unit ended.
    pub cause: GapCause,
}

/// Why a unit did not provide an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GapCause {
    /// It failed.
    Failed,
    /// It ended without the output.
    NotWritten,
}

impl From<Gap> for GapFacts {
    fn from(Gap { unit, source, output, has_failed }: Gap) -> Self {
        let cause = if has_failed { GapCause::Failed } else { GapCause::NotWritten };
        Self { unit, source_job: source.job.0, source_unit: source.index, output, cause }
    }
}

impl fmt::Display for GapFacts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { unit, source_job, source_unit, output, cause } = self;
        let cause = if *cause == GapCause::Failed { "failed" } else { "did not write it" };
        write!(
            f,
            "unit {unit} ran without `{output}` of unit {source_job}/{source_unit}, which {cause}"
        )
    }
}

/// Clauses for a receipt's summary.
pub(super) fn summary(gaps: &[GapFacts], total: u64) -> String {
    let named = gaps.iter().take(NAMED_MAX).map(|gap| format!("; {gap}"));
    let more = total.saturating_sub(NAMED_MAX as u64);
    named.chain((more > 0).then(|| format!("; {more} more optional inputs were missing"))).collect()
}

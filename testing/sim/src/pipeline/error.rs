//! The ways in which a pipeline check fails.

use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::ManifestError;
use manyhands_core::job::stage::{ExpandError, LinkError};
use manyhands_core::store::StoreError;
use manyhands_core::store::invariant::Violation;

/// A violated property, or a fault of the model.
#[derive(Debug, thiserror::Error)]
pub enum PipelineError {
    /// The workflow did not end in time.
    #[error("the workflow did not end: {0}")]
    Stalled(String),
    /// A result differs from that of a fresh run.
    #[error("{} a fresh run: {line}", if *.is_extra { "not in" } else { "only in" })]
    Differs {
        /// The stage, the unit's parameters and its outputs.
        line: String,
        /// Whether the checked run has it.
        is_extra: bool,
    },
    /// A unit was leased although an identical one had a verified result.
    #[error("unit {0} repeats the verified unit {1}")]
    Repeated(UnitId, UnitId),
    /// An honest host has an invalid result.
    #[error("the honest host {0} was penalised")]
    Penalised(HostId),
    /// Retention deleted the workflow too early or too late, this long after its end.
    #[error("the workflow was kept for {0}")]
    Kept(Span),
    /// The store violates an invariant.
    #[error(transparent)]
    Invariant(#[from] Violation),
    /// The engine gave a reply that the model does not expect.
    #[error("unexpected reply: {0:?}")]
    Reply(Box<Reply>),
    /// The store failed, or lacks a row.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The study is invalid.
    #[error(transparent)]
    Study(#[from] ExpandError),
}

impl From<ManifestError> for PipelineError {
    fn from(error: ManifestError) -> Self {
        Self::Study(error.into())
    }
}

impl From<LinkError> for PipelineError {
    fn from(error: LinkError) -> Self {
        Self::Study(error.into())
    }
}

pub(super) fn missing(what: impl std::fmt::Display) -> StoreError {
    StoreError::Missing { what: format!("{what}") }
}

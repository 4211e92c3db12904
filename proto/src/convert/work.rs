//! Converts the messages of the `Work` service: leases, claims, renewals and reports.

mod checkpoint;
mod claim;
mod lease;
mod outcome;
mod output;
mod renewal;
mod stream;

use manyhands_core::api::command::{Renewal, ReplicaReport};
use manyhands_core::base::limits::BATCH_MAX;

pub use self::claim::{claim, claim_message};
pub use self::lease::{input_keys, renewed};
pub use self::stream::inbound;
use super::error::WireError;
use super::field::list;
use crate::v1;

/// Decodes a batch of at most [`BATCH_MAX`] reports.
///
/// # Errors
/// If any report is invalid, the whole batch is rejected.
pub fn reports(wire: v1::Reports) -> Result<Vec<ReplicaReport>, WireError> {
    list("reports", BATCH_MAX, wire.reports)
}

/// Decodes a batch of at most [`BATCH_MAX`] renewals.
///
/// # Errors
/// If any renewal is invalid, the whole batch is rejected.
pub fn renewals(wire: v1::Renew) -> Result<Vec<Renewal>, WireError> {
    list("renewals", BATCH_MAX, wire.renewals)
}

//! Converts reports, which state how a replica ended.

use bytes::Bytes;
use manyhands_core::api::command::{Outcome, ReplicaReport};
use manyhands_core::base::limits::{MESSAGE_BYTES_MAX, OUTPUTS_MAX};
use manyhands_core::internal::Logs;
use manyhands_core::unit::replica::Usage;

use crate::convert::error::WireError;
use crate::convert::field::{
    array, bounded, digest, digest_bytes, if_set, list, nested, optional, required,
};
use crate::v1::{self, report};

impl From<ReplicaReport> for v1::Report {
    fn from(report: ReplicaReport) -> Self {
        let (outcome, usage) = match report.outcome {
            Outcome::Success { outputs, usage } => {
                let outputs = outputs.into_iter().map(Into::into).collect();
                (report::Outcome::Success(v1::Success { outputs }), Some(usage.into()))
            }
            Outcome::AppError { error, message, usage } => {
                let error = v1::AppError { error: digest_bytes(&error), message };
                (report::Outcome::AppError(error), Some(usage.into()))
            }
            Outcome::HostError { message } => {
                (report::Outcome::HostError(v1::HostError { message }), None)
            }
            Outcome::Aborted => (aborted(false), None),
            Outcome::Returned => (aborted(true), None),
            Outcome::Replayed { state_hash, state } => {
                let state_hash = digest_bytes(&state_hash);
                let state = state.map(Into::into);
                (report::Outcome::Replayed(v1::Replayed { state_hash, state }), None)
            }
        };
        Self {
            replica: Some(report.replica.into()),
            usage,
            outcome: Some(outcome),
            manifest: Bytes::new(),
            statement: Bytes::new(),
            salt: report.salt.map_or_else(Bytes::new, |salt| Bytes::copy_from_slice(&*salt)),
            logs: report.logs.map(|logs| (*logs).into()),
        }
    }
}

impl From<Logs> for v1::Logs {
    fn from(Logs { stderr, stdout }: Logs) -> Self {
        Self { stderr, stdout }
    }
}

fn aborted(is_unstarted: bool) -> report::Outcome {
    report::Outcome::Aborted(v1::Aborted { checkpoint: None, is_unbegun: is_unstarted })
}

impl TryFrom<v1::Report> for ReplicaReport {
    type Error = WireError;

    /// Ignores an aborted replica's checkpoint, which is handled as a renewal. The signature covers
    /// the whole batch, and is verified in [`statement`](crate::statement).
    fn try_from(wire: v1::Report) -> Result<Self, WireError> {
        let usage = wire.usage.map(Usage::from).unwrap_or_default();
        let outcome = match required("outcome", wire.outcome)? {
            report::Outcome::Success(success) => {
                let outputs = list("success.outputs", OUTPUTS_MAX, success.outputs)?;
                Outcome::Success { outputs, usage }
            }
            report::Outcome::AppError(error) => Outcome::AppError {
                error: digest("app_error.error", &error.error)?,
                message: bounded("app_error.message", MESSAGE_BYTES_MAX, error.message)?,
                usage,
            },
            report::Outcome::HostError(error) => Outcome::HostError {
                message: bounded("host_error.message", MESSAGE_BYTES_MAX, error.message)?,
            },
            report::Outcome::Aborted(v1::Aborted { is_unbegun: true, .. }) => Outcome::Returned,
            report::Outcome::Aborted(_) => Outcome::Aborted,
            report::Outcome::Replayed(replayed) => Outcome::Replayed {
                state_hash: digest("replayed.state_hash", &replayed.state_hash)?,
                state: optional("replayed.state", replayed.state)?,
            },
        };
        let salt = if_set(&wire.salt, |bytes| array("salt", bytes).map(Box::new))?;
        // Long logs are cut, since refusing them would lose the result.
        let logs = wire.logs.and_then(|logs| Logs::new(&logs.stderr, &logs.stdout));
        Ok(Self { salt, logs, ..Self::unsigned(nested("replica", wire.replica)?, outcome) })
    }
}

//! The result of a test case, with a one-line text form for comparing lists between machines.

use std::fmt;
use std::str::FromStr;

use manyhands_prepare::Refusal;
use manyhands_sandbox::{AppErrorKind, HostErrorKind, Outcome, Output, RunReport};
use thiserror::Error;

/// How the run of a case ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// The guest succeeded.
    Success,
    /// The guest trapped.
    Trap,
    /// The guest failed in another way.
    Failure,
    /// Preparation refused the guest.
    Refused,
    /// The machine failed. That is not a result of the guest, so it is not compared.
    HostError,
}

impl Status {
    /// All variants.
    pub const ALL: [Self; 5] =
        [Self::Success, Self::Trap, Self::Failure, Self::Refused, Self::HostError];

    /// The status's name in the text form.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Success => "success",
            Self::Trap => "trap",
            Self::Failure => "failure",
            Self::Refused => "refused",
            Self::HostError => "host-error",
        }
    }
}

/// The result of a case: its outputs or failure, final state hash, step count and log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CaseResult {
    /// The status with which the run ended.
    pub how: Status,
    /// All other values that must be equal, as one line.
    pub detail: String,
}

impl CaseResult {
    /// Summarises the report of a run.
    #[must_use]
    pub fn from_report(report: &RunReport) -> Self {
        let (status, summary) = match &report.outcome {
            Outcome::Success(outputs) => {
                (Status::Success, format!("outputs {}", hash_outputs(outputs)))
            }
            Outcome::AppError(error) => match error.kind {
                AppErrorKind::Trap(_) => (Status::Trap, error.kind.to_string()),
                AppErrorKind::Exit(_) | AppErrorKind::Limit(_) | AppErrorKind::Step(_) => {
                    (Status::Failure, error.kind.to_string())
                }
            },
            Outcome::HostError(error) => return Self::host_error(error.kind),
            // Cases are never drained or halted.
            Outcome::Drained(_) | Outcome::Halted(_) => {
                return Self::host_error(HostErrorKind::Slot);
            }
        };
        let state = report.state_hash.map_or_else(|| "none".to_owned(), |hash| hex(&hash));
        let log = hex(blake3::hash(report.log.as_bytes()).as_bytes());
        let steps = report.usage.steps;
        Self { how: status, detail: format!("{summary}, state {state}, steps {steps}, log {log}") }
    }

    /// The former name of [`Self::from_report`].
    #[doc(hidden)]
    pub fn of(report: &RunReport) -> Self {
        Self::from_report(report)
    }

    /// Whether the result includes a state hash.
    #[must_use]
    pub fn has_state(&self) -> bool {
        let mut fields = self.detail.split(", ");
        fields.any(|field| field.starts_with("state ") && field != "state none")
    }

    /// The result for a module that preparation refused.
    #[must_use]
    pub fn refused(refusal: &Refusal) -> Self {
        Self { how: Status::Refused, detail: refusal.to_string().replace(['\n', '\t'], " ") }
    }

    /// The result for a run that ended with a host error.
    #[must_use]
    pub fn host_error(kind: HostErrorKind) -> Self {
        Self { how: Status::HostError, detail: kind.to_string() }
    }
}

fn hash_outputs(outputs: &[Output]) -> String {
    let mut hasher = blake3::Hasher::new();
    for Output { name, digest, .. } in outputs {
        hasher.update(&(name.len() as u64).to_le_bytes());
        hasher.update(name.as_bytes());
        hasher.update(digest);
    }
    hex(hasher.finalize().as_bytes())
}

/// The first half of a hash in hex, which is enough to detect accidental differences.
pub(crate) fn hex(hash: &[u8; 32]) -> String {
    blake3::Hash::from_bytes(*hash).to_hex().chars().take(32).collect()
}

impl fmt::Display for CaseResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\t{}", self.how.name(), self.detail)
    }
}

/// A line that cannot be parsed as a [`CaseResult`].
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("invalid result `{0}`: expected success, trap, failure, refused or host-error, and a tab")]
pub struct ParseResultError(String);

impl FromStr for CaseResult {
    type Err = ParseResultError;

    fn from_str(text: &str) -> Result<Self, ParseResultError> {
        let invalid = || ParseResultError(text.to_owned());
        let (name, detail) = text.split_once('\t').ok_or_else(invalid)?;
        let status = Status::ALL.into_iter().find(|status| status.name() == name);
        Ok(Self { how: status.ok_or_else(invalid)?, detail: detail.to_owned() })
    }
}

//! A job's settings, with their units and bounds.

use std::fmt;

use crate::base::limits::{
    DEADLINE_MS_MAX, LEASE_MS_MIN, LOG_BYTES_MAX, OUTPUT_BYTES_MAX, QUORUM_MAX, REPLICAS_MAX,
};
use crate::base::quantity::{exact_size, exact_span};
use crate::base::time::Span;
use crate::trust::{Confidence, ConfidenceError};

/// A job's verification settings and per-unit limits. Part of the manifest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    /// The requested error bound. Without it, a quorum decides.
    pub confidence: Option<Confidence>,
    /// The number of volunteers that must agree, 1 to [`QUORUM_MAX`]. Ignored with a confidence.
    pub quorum: u8,
    /// The number of replicas after which a unit fails, `quorum` to [`REPLICAS_MAX`].
    /// With a confidence, only lost replicas count.
    pub replicas_max: u8,
    /// The time from lease to report, regardless of renewals; at most [`DEADLINE_MS_MAX`].
    pub deadline_ms: Span,
    /// How long a lease lasts without being renewed, [`LEASE_MS_MIN`] to `deadline_ms`.
    pub lease_ms: Span,
    /// The maximum CPU time of a replica, at least 1.
    pub cpu_ms_max: Span,
    /// The maximum total size of a replica's outputs, 1 to [`OUTPUT_BYTES_MAX`].
    pub output_bytes_max: u64,
    /// The maximum size of a replica's log, at most [`LOG_BYTES_MAX`].
    pub log_bytes_max: u64,
    /// Orders one scientist's jobs: higher priorities first, and equal ones round-robin.
    pub priority: u8,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            confidence: None,
            quorum: 2,
            replicas_max: 8,
            deadline_ms: Span::hours(7 * 24),
            lease_ms: Span::minutes(10),
            cpu_ms_max: Span::hours(24),
            output_bytes_max: 64 * 1_024 * 1_024,
            log_bytes_max: 64 * 1_024,
            priority: 0,
        }
    }
}

impl Policy {
    /// Checks that every setting is in range.
    ///
    /// # Errors
    /// The first setting that is out of range.
    pub fn check(&self) -> Result<(), PolicyError> {
        self.confidence.as_ref().map_or(Ok(()), Confidence::check)?;
        within("quorum", self.quorum.into(), 1, QUORUM_MAX.into())?;
        within("replicas_max", self.replicas_max.into(), self.quorum.into(), REPLICAS_MAX.into())?;
        within("deadline_ms", self.deadline_ms.0, LEASE_MS_MIN.0, DEADLINE_MS_MAX.0)?;
        within("lease_ms", self.lease_ms.0, LEASE_MS_MIN.0, self.deadline_ms.0)?;
        within("cpu_ms_max", self.cpu_ms_max.0, 1, DEADLINE_MS_MAX.0)?;
        within("output_bytes_max", self.output_bytes_max, 1, OUTPUT_BYTES_MAX)?;
        within("log_bytes_max", self.log_bytes_max, 0, LOG_BYTES_MAX)
    }
}

fn within(field: &'static str, value: u64, min: u64, max: u64) -> Result<(), PolicyError> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(PolicyError { field, value, min, max })
}

impl From<ConfidenceError> for PolicyError {
    fn from(error: ConfidenceError) -> Self {
        let ConfidenceError { field, value, min, max } = error;
        Self { field, value: value.into(), min: min.into(), max: max.into() }
    }
}

/// A policy setting is out of range.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct PolicyError {
    /// The setting's name.
    pub field: &'static str,
    /// The requested value.
    pub value: u64,
    /// The minimum.
    pub min: u64,
    /// The maximum.
    pub max: u64,
}

impl fmt::Display for PolicyError {
    /// Uses the keys and units of a job file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let numbers = [self.value, self.min, self.max];
        let counts = numbers.map(|number| number.to_string());
        let (spans, sizes) = (numbers.map(Span).map(exact_span), numbers.map(exact_size));
        let (key, [value, min, max], reason) = match self.field {
            "quorum" => ("quorum.size", counts, ""),
            "replicas_max" => ("quorum.replicas", counts, " (at least quorum.size)"),
            "deadline_ms" => ("limits.deadline", spans, ""),
            "lease_ms" => ("limits.lease", spans, " (at most limits.deadline)"),
            "cpu_ms_max" => ("limits.cpu", spans, ""),
            "output_bytes_max" => ("limits.output", sizes, ""),
            "log_bytes_max" => ("limits.log", sizes, ""),
            // A job file's confidence is checked when its text is parsed.
            field => (field, counts, ""),
        };
        write!(f, "{key} is {value}; it must be between {min} and {max}{reason}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_is_within_its_own_bounds() {
        assert_eq!(Policy::default().check(), Ok(()));
    }

    #[test]
    fn error_names_setting_and_range() {
        let policy = Policy { quorum: 3, replicas_max: 2, ..Policy::default() };
        let error = policy.check().unwrap_err();
        assert_eq!(
            error.to_string(),
            "quorum.replicas is 2; it must be between 3 and 64 (at least quorum.size)"
        );
    }
}

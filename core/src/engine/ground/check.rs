//! Bounds that several commands check.

use crate::api::refusal::Refusal;
use crate::base::limits::{BATCH_MAX, NAME_BYTES_MAX};
use crate::base::time::Timestamp;
use crate::host::{Host, HostState};

/// A batch must have between 1 and [`BATCH_MAX`] items.
pub(in crate::engine) fn batch(what: &'static str, count: usize) -> Result<(), Refusal> {
    if (1..=BATCH_MAX).contains(&count) {
        return Ok(());
    }
    Err(Refusal::BatchSize { what, count, max: BATCH_MAX })
}

/// A host must not be forgotten: from then on nothing is written about it that it says.
pub(in crate::engine) fn remembered(host: &Host) -> Result<(), Refusal> {
    if host.is_forgotten() { Err(Refusal::HostForgotten(host.id)) } else { Ok(()) }
}

/// A host must neither be suspended, nor revoked, nor forgotten.
pub(in crate::engine) fn active(host: &Host, now: Timestamp) -> Result<(), Refusal> {
    remembered(host)?;
    if let Some(revoked) = &host.revoked {
        return Err(Refusal::HostRevoked { host: host.id, reason: revoked.reason.clone() });
    }
    match host.state {
        HostState::Active => Ok(()),
        HostState::Suspended { until, .. } => {
            let invalid = host.counters.invalid;
            let rest = until.map(|until| until.since(now));
            Err(Refusal::HostSuspended { host: host.id, invalid, rest })
        }
    }
}

/// A name must be there, not too long, and printable.
pub(in crate::engine) fn name(field: &'static str, text: &str) -> Result<(), Refusal> {
    self::text(field, text, NAME_BYTES_MAX)
}

/// A text must be there, not too long, and printable.
pub(in crate::engine) fn text(field: &'static str, text: &str, max: usize) -> Result<(), Refusal> {
    let fits = (1..=max).contains(&text.len());
    if fits && !text.chars().any(char::is_control) {
        return Ok(());
    }
    Err(Refusal::Text { field, max })
}

/// A number must be within its bounds.
pub(in crate::engine) fn within(
    field: &'static str,
    value: u64,
    min: u64,
    max: u64,
) -> Result<(), Refusal> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(Refusal::OutOfBounds { field, value, min, max })
}

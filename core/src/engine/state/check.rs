//! Input and host-state checks shared by several commands.

use crate::api::refusal::Refusal;
use crate::base::limits::{BATCH_MAX, NAME_BYTES_MAX};
use crate::base::time::Timestamp;
use crate::host::Host;

/// A batch must have between 1 and [`BATCH_MAX`] items.
pub(crate) fn batch(field: &'static str, count: usize) -> Result<(), Refusal> {
    if (1..=BATCH_MAX).contains(&count) {
        return Ok(());
    }
    Err(Refusal::BatchSize { what: field, count, max: BATCH_MAX })
}

/// A host must not be erased, because no further data about such a host may be stored.
pub(crate) fn not_erased(host: &Host) -> Result<(), Refusal> {
    if host.is_forgotten() { Err(Refusal::HostForgotten(host.id)) } else { Ok(()) }
}

/// A host must not be suspended, revoked or erased.
pub(crate) fn active(host: &Host, now: Timestamp) -> Result<(), Refusal> {
    Refusal::of_host(host, now).map_or(Ok(()), Err)
}

/// A name must be non-empty, printable, and at most [`NAME_BYTES_MAX`] bytes long.
pub(crate) fn name(field: &'static str, text: &str) -> Result<(), Refusal> {
    self::text(field, text, NAME_BYTES_MAX)
}

/// A text must be non-empty, printable, and at most `max` bytes long.
pub(crate) fn text(field: &'static str, text: &str, max: usize) -> Result<(), Refusal> {
    let fits = (1..=max).contains(&text.len());
    if fits && !text.chars().any(char::is_control) {
        return Ok(());
    }
    Err(Refusal::Text { field, max })
}

/// A number must be in `min..=max`.
pub(crate) fn within(field: &'static str, value: u64, min: u64, max: u64) -> Result<(), Refusal> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(Refusal::OutOfBounds { field, value, min, max })
}

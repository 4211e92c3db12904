//! Retry delays in gRPC errors, which tell a client how long to wait before it tries again.
//!
//! The metadata key and its meaning come from gRPC proposal A6 (server pushback).

use manyhands_core::base::time::Span;
use tonic::Status;
use tonic::metadata::MetadataValue;

/// The metadata key. Its value is in milliseconds.
const PUSHBACK_KEY: &str = "grpc-retry-pushback-ms";

/// Adds a retry delay to `status`.
#[must_use]
pub fn with_pushback(mut status: Status, delay: Span) -> Status {
    status.metadata_mut().insert(PUSHBACK_KEY, MetadataValue::from(delay.0));
    status
}

/// Returns the retry delay of `status`, if any. The value is untrusted, so the caller must cap it.
#[must_use]
pub fn pushback(status: &Status) -> Option<Span> {
    let text = status.metadata().get(PUSHBACK_KEY)?.to_str().ok()?;
    text.parse().ok().map(Span)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pushback_round_trips_and_invalid_values_are_ignored() {
        let status = Status::permission_denied("not now");
        assert_eq!(pushback(&status), None);
        assert_eq!(pushback(&with_pushback(status, Span(u64::MAX))), Some(Span(u64::MAX)));
        for text in ["", "-1", "soon", "18446744073709551616"] {
            let mut status = Status::permission_denied("not now");
            status.metadata_mut().insert(PUSHBACK_KEY, text.parse().unwrap());
            assert_eq!(pushback(&status), None, "{text}");
        }
    }
}

//! The only module of this crate that reads the system clock.

use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::time::Timestamp;

/// A time before 1970 reads as the Unix epoch.
#[expect(clippy::disallowed_methods, reason = "this module wraps the system clock")]
pub(crate) fn now() -> Timestamp {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

//! The wall clock. The commands read the time only through this module.

use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::time::Timestamp;

/// Returns the current time.
#[expect(clippy::disallowed_methods, reason = "this module wraps the system clock")]
pub fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

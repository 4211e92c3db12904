//! This crate's only access to the wall clock, which dates peer records and witness statements.

use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::time::Timestamp;

pub(crate) fn now() -> Timestamp {
    #[expect(clippy::disallowed_methods, reason = "this is the clock")]
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

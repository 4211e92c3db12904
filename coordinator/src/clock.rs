//! The only place of this crate that reads the clock or asks the system for randomness.

pub(crate) mod engine;

use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::time::Timestamp;

/// Now, for stamps on files.
pub(crate) fn file_time() -> SystemTime {
    #[expect(clippy::disallowed_methods, reason = "this is the clock")]
    SystemTime::now()
}

/// The system time, in milliseconds since the Unix epoch. A clock before 1970 reads as the epoch.
pub(crate) fn now() -> Timestamp {
    timestamp(file_time())
}

pub(crate) fn timestamp(time: SystemTime) -> Timestamp {
    let since_epoch = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

/// A seed for the engine's generator, drawn once at each start.
///
/// # Errors
/// When the operating system has no randomness to give.
pub(crate) fn entropy_seed() -> Result<[u8; 32], getrandom::Error> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed)?;
    Ok(seed)
}

/// A secret for an invite: 128 bits as hexadecimal digits.
///
/// # Errors
/// When the operating system has no randomness to give.
pub(crate) fn fresh_token() -> Result<String, getrandom::Error> {
    let mut secret = [0; 16];
    getrandom::fill(&mut secret)?;
    Ok(format!("{:032x}", u128::from_be_bytes(secret)))
}

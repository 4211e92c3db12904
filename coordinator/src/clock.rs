//! The system clock and the system's random number generator.

pub(crate) mod engine;

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use manyhands_core::base::time::Timestamp;

pub(crate) use self::engine::file_time;

fn system_time() -> SystemTime {
    #[expect(clippy::disallowed_methods, reason = "this module wraps the system clock")]
    SystemTime::now()
}

pub(crate) fn to_file_time(at: Timestamp) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(at.0)
}

/// The system time, in milliseconds since the Unix epoch. A clock before 1970 reads as the epoch.
pub(crate) fn now() -> Timestamp {
    timestamp(system_time())
}

pub(crate) fn timestamp(time: SystemTime) -> Timestamp {
    let since_epoch = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

/// A random seed for the engine's generator.
pub(crate) fn entropy_seed() -> Result<[u8; 32], getrandom::Error> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed)?;
    Ok(seed)
}

/// 128 random bits as hexadecimal digits.
pub(crate) fn fresh_token() -> Result<String, getrandom::Error> {
    let mut secret = [0; 16];
    getrandom::fill(&mut secret)?;
    Ok(format!("{:032x}", u128::from_be_bytes(secret)))
}

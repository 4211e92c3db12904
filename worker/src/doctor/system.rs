//! Platform-specific checks: the slots' priority, clock synchronisation and load detection.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(not(target_os = "linux"))]
mod other;

#[cfg(target_os = "linux")]
pub(super) use self::linux::{check_clock, check_load, check_priority};
#[cfg(not(target_os = "linux"))]
pub(super) use self::other::{check_clock, check_load, check_priority};

//! The worker's integration tests, with real slot processes.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod agent;
#[cfg(target_os = "linux")]
mod isolation;
mod slots;

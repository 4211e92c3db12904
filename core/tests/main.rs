//! The core's integration tests, and the checks of the whole repository's conventions.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod compat;
mod governor;
mod scenarios;
mod swarm;
mod tidy;

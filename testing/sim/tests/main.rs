//! The simulator's integration tests.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod cores;
mod scenarios;
mod swarm;
mod zoo;

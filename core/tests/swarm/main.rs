//! Tests of the swarm's invariants under arbitrary message interleavings.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod checker;
mod hostile;
mod network;
mod origin;
mod peers;

//! Integration tests of the sandbox, with real programs and with hostile guests.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod checkpoints;
mod clock;
mod determinism;
mod environment;
mod exceptions;
mod fixtures;
mod hostile;
mod interpreter;
mod limits;
mod programs;
mod replay;
mod warm;

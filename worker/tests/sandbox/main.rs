//! The sandbox on real programs and on hostile ones.

#![expect(clippy::unwrap_used, reason = "a test ends at the first surprise")]

mod checkpoints;
mod clock;
mod determinism;
mod exceptions;
mod furnished;
mod hostile;
mod limits;
mod nan;
mod programs;
mod replay;
mod warm;
mod workbench;

//! Integration tests with real slot processes.

#![expect(clippy::unwrap_used, reason = "tests may panic")]

mod compiling;
mod fixture;
mod running;
mod termination;

//! Tests that compare code generators.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod differential;
mod moving;
mod resumable;
mod unprepared;

//! Tests of how modules are prepared.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod exceptions;
mod generated;
mod nan;
mod profiles;
mod refusals;
mod rewrite;

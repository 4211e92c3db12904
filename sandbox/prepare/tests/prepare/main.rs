//! Integration tests of module preparation.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod exceptions;
mod generated;
mod nan;
mod profiles;
mod refusals;
mod sections;

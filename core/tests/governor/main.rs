//! Black-box tests of the governor: scenarios, property tests and a simulated month.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod fixture;
mod month;
mod properties;
mod scenarios;

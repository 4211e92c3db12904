//! Result verification: how many audits a requested confidence needs, in integer arithmetic.
//!
//! A [`Plan`] turns a [`Confidence`] into audits per host, which [`job_stats`] counts. [`dispute`]
//! settles differing results by vote, and [`bisect`] by recomputing one step. A [`statement`] or
//! [`commitment`] binds a host to its result. `trust/TRUST.md` has the derivation and assumptions.

pub mod bisect;
mod bound;
pub mod commitment;
mod confidence;
mod cost;
pub mod dispute;
mod format;
pub mod job_stats;
mod plan;
pub mod statement;

pub use self::bound::Reached;
pub use self::confidence::{Confidence, ConfidenceError};
pub use self::format::scientific;
pub use self::plan::{Plan, lies_left_ppm};

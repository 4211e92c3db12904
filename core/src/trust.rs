//! Result verification: how many audits a requested confidence needs, in integer arithmetic.
//!
//! A scientist asks for a [`Confidence`]; a [`Plan`] turns it into audits per host, counted in
//! [`job_stats`]; a [`dispute`] settles answers that differ. `trust/TRUST.md` derives these and
//! states the assumptions. [`bisect`] finds who is wrong about a step program by recomputing one
//! step. A [`statement`] or a [`commitment`] binds a host to its answer.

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

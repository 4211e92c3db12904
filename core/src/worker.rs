//! A worker's decision logic: when to compute, how much work to fetch, when to retry and when to
//! checkpoint.
//!
//! This module does no I/O. The driver supplies the time and the random generator.

pub mod availability;
pub mod checkpoint;
mod compat;
pub(crate) mod cores;
pub(crate) mod cpu_limit;
pub mod energy;
pub mod fetch;
pub mod governor;
pub mod memory;
pub(crate) mod memory_limit;
pub mod pilot;
pub(crate) mod preemption;
pub mod protocol;
pub mod retained;
pub mod retry;
pub mod search_schedule;
pub mod self_assign;
pub mod sessions;

#[doc(hidden)]
pub use self::compat::*;

//! The worker for a browser tab. `README.md` describes the design.
//!
//! This crate does no I/O. [`Agent`] and [`Slot`] each run in a separate Web Worker, and exchange
//! [`Envelope`]s with the scripts in `web/` through the `ffi` module.

mod agent;
mod envelope;
#[cfg(target_family = "wasm")]
mod ffi;
pub mod internal;
pub mod order;
mod slot;

pub use self::agent::Agent;
pub use self::envelope::Envelope;
pub use self::slot::Slot;

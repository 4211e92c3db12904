//! The worker for a browser tab. `README.md` describes the whole design.
//!
//! Nothing here does I/O. [`Agent`] and [`Slot`] exchange [`Envelope`]s with the scripts in `web/`,
//! each in a Web Worker of its own; `ffi` is that border.

mod agent;
mod envelope;
#[cfg(target_family = "wasm")]
mod ffi;
pub mod order;
mod slot;

pub use self::agent::Agent;
pub use self::envelope::Envelope;
pub use self::slot::Slot;

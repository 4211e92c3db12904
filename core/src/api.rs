//! The engine's interface, as plain values.
//!
//! A [`command`] goes in. A [`reply`], which may be a [`refusal`], goes to the caller, and
//! [`effect`]s go to the shell after the commit. [`settings`] configure the engine, and the
//! [`audit_log`] records administrative commands.

pub mod audit_log;
pub mod command;
pub mod effect;
#[doc(hidden)]
pub mod offers;
pub mod poll_backoff;
pub mod refusal;
pub mod reply;
pub mod settings;

//! The engine's interface, as plain values.
//!
//! The engine takes a [`command`] and returns a [`reply`], which may be a [`refusal`]. It also
//! returns [`effect`]s, which its driver performs after the commit. [`settings`] configure the
//! engine, and the [`audit_log`] records administrative commands.

pub(crate) mod account_change;
pub mod audit_log;
pub(crate) mod blob_access;
pub mod command;
pub mod effect;
mod linking;
#[doc(hidden)]
pub mod offers;
pub mod poll_backoff;
pub mod refusal;
pub mod reply;
pub mod settings;
mod submit;

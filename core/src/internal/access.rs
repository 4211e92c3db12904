//! Access control: which kinds of caller may make which request.
//!
//! [`rules`] is the table. A request is checked twice:
//!
//! 1. Before it is handled, [`Caller::request`] looks up its rule by name, and gives a [`Grant`]
//!    if the caller may make it about anything. A request without a rule is denied.
//! 2. Its handler calls [`Grant::check`] for each [`Object`] that it names.
//!
//! The coordinator and its website both use this module, and decide nothing themselves.

mod caller;
mod kinds;
pub mod rules;
#[cfg(test)]
mod tests;

pub use self::caller::{Caller, Denial, Grant, Object};
pub use self::kinds::{Kinds, Rule};

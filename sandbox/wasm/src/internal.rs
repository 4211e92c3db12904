//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

mod throwers;

pub use self::throwers::Throwers;

/// The prefix of the exports that a host adds for itself. They are no part of a program's state,
/// and no prepared module has one.
pub const HOST_PREFIX: &str = "manyhands:host:";

//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

pub mod specification;
pub mod tier;

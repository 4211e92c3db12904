//! Implementations of the core's `Store` trait.

pub use manyhands_store as sqlite;

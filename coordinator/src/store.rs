//! Where rows are kept: implementations of the core's `Store`.

pub use manyhands_store as sqlite;

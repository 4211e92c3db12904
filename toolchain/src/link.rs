//! What only a link needs.

pub mod shared_library;
pub mod short_functions;

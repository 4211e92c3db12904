//! What only a link needs.

pub(crate) mod interposition;
pub mod shared_library;
pub mod short_functions;

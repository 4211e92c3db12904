//! The wire format: protobuf messages, signed documents, and conversions to and from domain types.

/// Generated messages and services; their documentation is in `proto/**/*.proto`.
#[allow(
    missing_docs,
    unused_qualifications,
    clippy::allow_attributes,
    clippy::allow_attributes_without_reason,
    clippy::clone_on_ref_ptr,
    clippy::excessive_nesting,
    clippy::struct_excessive_bools,
    clippy::too_many_lines,
    reason = "generated code"
)]
pub mod generated {
    /// The grid's services, version 1.
    pub mod v1 {
        include!(concat!(env!("OUT_DIR"), "/manyhands.v1.rs"));
    }

    /// Messages between a worker and its slot processes.
    pub mod slot {
        /// Version 1.
        pub mod v1 {
            include!(concat!(env!("OUT_DIR"), "/manyhands.slot.v1.rs"));
        }
    }
}

pub mod browser;
pub mod chosen;
pub mod cluster;
#[cfg(feature = "grpc")]
mod codec;
#[cfg(feature = "compat")]
mod compat;
pub mod convert;
pub mod document;
pub mod internal;
pub mod invite;
pub mod peer;
pub mod private;
#[cfg(feature = "grpc")]
pub mod pushback;
mod released_traits;
pub mod showcase;
#[cfg(feature = "grpc")]
pub mod site;
pub mod statement;
#[cfg(feature = "grpc")]
pub mod version;

#[cfg(feature = "compat")]
#[doc(hidden)]
pub use compat::*;
pub use generated::{slot, v1};
pub use manyhands_identity as identity;

/// Descriptors of all services, for gRPC reflection.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

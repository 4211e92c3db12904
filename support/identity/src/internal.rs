//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

pub use crate::endpoint::Endpoint::Nearby as LanEndpoint;

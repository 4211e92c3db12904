//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It also gives the usual terms to released names that cannot be changed.

pub use manyhands_identity::internal::LanEndpoint;
use rustls::crypto::CryptoProvider;

pub use crate::link::LinkError::Unannounced as DiscoveryTimedOut;
pub use crate::link::accept::metered;
pub use crate::link::traffic::{
    Shortage, TrafficLimit, TrafficMeter, TrafficReservation, to_coordinator,
};

/// The cryptography of every TLS connection.
#[must_use]
#[expect(deprecated, reason = "the replacement, AWS-LC, would be a second cryptography library")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

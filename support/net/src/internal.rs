//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It also gives the usual terms to released names that cannot be changed.

use manyhands_identity::PublicKey;
pub use manyhands_identity::internal::LanEndpoint;
use rustls::crypto::CryptoProvider;

use crate::link::Incoming;
pub use crate::link::LinkError::Unannounced as DiscoveryTimedOut;
pub use crate::link::traffic::{
    Shortage, TrafficLimit, TrafficMeter, TrafficReservation, to_coordinator,
};

impl Incoming {
    /// Counts the connections against the meter that is registered for the listener's `key`.
    #[must_use]
    pub fn metered(self, key: &PublicKey) -> Self {
        self.with_account_of(key)
    }
}

/// The cryptography of every TLS connection.
#[must_use]
#[expect(deprecated, reason = "the replacement, AWS-LC, would be a second cryptography library")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

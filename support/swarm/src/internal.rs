//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use crate::stats::{Flow, PeerStats};
use crate::status::Status;

pub use crate::swarm::FetchError::Left as BlobRemoved;

impl Flow {
    /// Bytes uploaded.
    pub fn sent_bytes(&self) -> u64 {
        self.given_bytes
    }

    pub(crate) fn add_sent(&mut self, bytes: u64) {
        self.given_bytes = self.given_bytes.saturating_add(bytes);
    }

    /// Bytes downloaded.
    pub fn received_bytes(&self) -> u64 {
        self.taken_bytes
    }

    pub(crate) fn add_received(&mut self, bytes: u64) {
        self.taken_bytes = self.taken_bytes.saturating_add(bytes);
    }
}

impl PeerStats {
    /// Whether it is banned for sending corrupt data or violating the protocol.
    pub fn is_banned(&self) -> bool {
        self.is_blamed
    }

    pub(crate) fn set_is_banned(&mut self, value: bool) {
        self.is_blamed = value;
    }
}

impl Status {
    /// Whether there are no neighbours and no pending connection attempts.
    pub fn has_no_peers(&self) -> bool {
        self.is_alone
    }
}

//! Status snapshots of a blob's transfer and of the upload rate.

use manyhands_core::swarm::Load;
use manyhands_proto::identity::PublicKey;

/// The progress of one blob.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// Number of verified pieces on disk.
    pub held: u32,
    /// Total number of pieces, or 0 until the blob's task has started.
    pub pieces: u32,
    /// On the blob's origin, the total size of all uploads that have started.
    pub origin_bytes: u64,
    /// Transfers in progress.
    pub load: Load,
    /// Whether there are no neighbours and no pending connection attempts.
    pub is_alone: bool,
    /// Peers that were banned for sending corrupt data or violating the protocol.
    pub blamed: Vec<PublicKey>,
}

impl Status {
    /// Whether all pieces are on disk.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.pieces > 0 && self.held == self.pieces
    }

    /// Whether the blob is complete and has no transfers in progress.
    pub(crate) fn is_idle(&self) -> bool {
        self.is_complete() && self.load.fetches == 0 && self.load.requests == 0
    }
}

/// The rate limit for uploads to the internet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UplinkStatus {
    /// The current limit. It is below the maximum while other traffic uses the uplink.
    pub bytes_per_s: u64,
    /// The maximum rate, or `None` during the first capacity measurement.
    pub most_bytes_per_s: Option<u64>,
    /// The measured capacity of the uplink.
    pub measured_bytes_per_s: Option<u64>,
}

//! Peer-to-peer traffic counters.

/// Blob bytes exchanged with other workers, excluding the coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Exchanged {
    /// Bytes uploaded.
    pub given_bytes: u64,
    /// Bytes downloaded.
    pub taken_bytes: u64,
}

impl Exchanged {
    /// Saturating sum.
    #[must_use]
    pub const fn plus(self, more: Self) -> Self {
        Self {
            given_bytes: self.sent_bytes().saturating_add(more.sent_bytes()),
            taken_bytes: self.received_bytes().saturating_add(more.received_bytes()),
        }
    }
}

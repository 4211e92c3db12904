//! An entry of the peer table. A peer is *tried* once this host has dialled it successfully.

use super::super::address::{PeerAddress, Subnet};
use super::super::record::SignedRecord;
use crate::base::time::{Span, Timestamp};

/// How long a tried peer is retained after its last connection, even without a valid record.
pub(super) const TRIED_TTL: Span = Span::hours(30 * 24);
/// Lifetime of a LAN announcement.
const ANNOUNCEMENT_TTL: Span = Span::hours(1);

/// The source of a record. All peers of one subnet count as one source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Source {
    /// A coordinator of the project.
    Coordinator,
    /// A peer, identified by the subnet of its connection.
    Peer(Subnet),
    /// An unauthenticated announcement on the local network.
    Lan,
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// `None` if the peer is known only from an announcement or a past connection.
    pub(super) record: Option<SignedRecord>,
    /// The address announced on the local network.
    pub(super) announced: Option<PeerAddress>,
    /// The first source, whose quota the entry counts against.
    pub(super) source: Source,
    /// The time of the last record or announcement.
    pub(super) updated_at: Timestamp,
    /// The last successful dial.
    pub(super) last_dial: Option<LastDial>,
    /// Tried entries are never evicted.
    pub(super) is_tried: bool,
    /// Whether the entry was restored from disk.
    pub(super) is_restored: bool,
    /// Failed dials since the last success.
    pub(super) failures: u32,
    /// The earliest time of the next dial.
    pub(super) retry_at: Timestamp,
}

/// A successful dial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LastDial {
    pub(super) at: Timestamp,
    pub(super) address: PeerAddress,
}

impl Entry {
    pub(super) fn from_record(record: SignedRecord, source: Source, now: Timestamp) -> Self {
        Self::new(Some(record), None, source, now)
    }

    pub(super) fn from_announcement(address: PeerAddress, now: Timestamp) -> Self {
        Self::new(None, Some(address), Source::Lan, now)
    }

    /// A tried peer restored from disk.
    pub(super) fn restored(record: Option<SignedRecord>, dial: LastDial, now: Timestamp) -> Self {
        let source = Source::Peer(dial.address.subnet());
        let entry = Self::new(record, None, source, now);
        Self { last_dial: Some(dial), is_tried: true, is_restored: true, ..entry }
    }

    fn new(
        record: Option<SignedRecord>,
        announced: Option<PeerAddress>,
        source: Source,
        now: Timestamp,
    ) -> Self {
        Self {
            record,
            announced,
            source,
            updated_at: now,
            last_dial: None,
            is_tried: false,
            is_restored: false,
            failures: 0,
            retry_at: now,
        }
    }

    /// The addresses in the peer's record.
    pub(super) fn addresses(&self) -> &[PeerAddress] {
        self.record.as_ref().map_or(&[], |record| record.record().addresses())
    }

    pub(super) fn has_no_address(&self) -> bool {
        self.record.is_none() && self.announced.is_none() && self.last_dial.is_none()
    }

    /// Whether the record, the announcement and the last connection have all expired.
    pub(super) fn is_expired(&self, now: Timestamp) -> bool {
        let has_record = self.record.as_ref().is_some_and(|it| !it.record().has_expired(now));
        let is_on_lan = self.announced.is_some() && now.since(self.updated_at) <= ANNOUNCEMENT_TTL;
        let last_dial = self.last_dial.filter(|_| self.is_tried);
        let is_recent = last_dial.is_some_and(|dial| now.since(dial.at) <= TRIED_TTL);
        !has_record && !is_on_lan && !is_recent
    }
}

//! Admits peer records and LAN announcements to the table.

use super::super::address::{PeerAddress, Reach};
use super::super::record::{RecordError, SignedRecord, Witness};
use super::capacity::SUBNET_MAX;
use super::entry::{Entry, Source};
use super::{Name, Table};
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// The outcome of inserting a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heard {
    /// The peer was added.
    New,
    /// The record replaced an older one.
    Newer,
    /// The record was already stored; its witnesses were merged.
    Same,
}

/// Why a record or announcement was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// The record is expired or otherwise invalid.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// The record is this host's own.
    #[error("a peer's address was ignored, because that peer is this host itself")]
    Own,
    /// A remote source named a local address, possibly to make this host probe its own network.
    #[error("a peer's private or loopback address was ignored, because a remote host sent it")]
    TooNear,
    /// A different record with the same or a higher sequence number is stored.
    #[error("version {seq} of a peer's addresses is not newer than stored version {known}")]
    Replayed {
        /// The stored record's sequence number.
        known: u64,
        /// The rejected record's sequence number.
        seq: u64,
    },
    /// No trusted witness has reached the peer.
    #[error("a peer was ignored, because no trusted host has confirmed that it is reachable")]
    Unvouched,
    /// The subnet already has [`SUBNET_MAX`] peers.
    #[error("a peer was ignored, because {SUBNET_MAX} peers in its subnet are already known")]
    SubnetFull,
    /// The capacity for this kind of source is used up, and no entry may be evicted.
    #[error("a peer was ignored, because the list of peers discovered in the same way is full")]
    Full,
}

impl Table {
    /// Processes a record received over a connection of scope `link`. The caller has verified its
    /// signatures.
    ///
    /// # Errors
    /// If the record is rejected. The table is unchanged.
    pub fn insert_record(
        &mut self,
        incoming: SignedRecord,
        source: Source,
        link: Reach,
        now: Timestamp,
    ) -> Result<Heard, Rejection> {
        let record = incoming.record();
        record.check(&self.project, now)?;
        if *record.key() == self.own_key {
            return Err(Rejection::Own);
        }
        if record.reach() < link {
            return Err(Rejection::LOCAL_ADDRESS);
        }
        let name = Name { key: *record.key(), reach: record.reach() };
        let known = self.record(&name).map(SignedRecord::record);
        let is_same = known == Some(record);
        if let Some(known) = known.filter(|known| !is_same && record.seq() <= known.seq()) {
            return Err(Rejection::Replayed { known: known.seq(), seq: record.seq() });
        }
        let merged = self.merge_witnesses(name, incoming, now);
        if !merged.record().addresses().iter().any(|at| self.is_verified(&merged, *at, now)) {
            return Err(Rejection::Unvouched);
        }
        if !is_same && !self.fits_subnet_limit(name, merged.record().addresses()) {
            return Err(Rejection::SubnetFull);
        }
        if let Some(entry) = self.entries.get_mut(&name) {
            entry.record = Some(merged);
            entry.updated_at = now;
            return Ok(if is_same { Heard::Same } else { Heard::Newer });
        }
        if !self.evict_for_insert(source) {
            return Err(Rejection::Full);
        }
        self.entries.insert(name, Entry::from_record(merged, source, now));
        Ok(Heard::New)
    }

    /// Processes a LAN announcement. It is unsigned, so the peer is dialled occasionally, but not
    /// shared until it has authenticated.
    ///
    /// # Errors
    /// If the key is this host's, the address is public, or the LAN capacity is full.
    pub fn insert_announcement(
        &mut self,
        key: Key,
        address: PeerAddress,
        now: Timestamp,
    ) -> Result<(), Rejection> {
        if key == self.own_key {
            return Err(Rejection::Own);
        }
        if address.reach() == Reach::PUBLIC {
            // Otherwise any LAN host could direct dials at a third party.
            return Err(Rejection::Unvouched);
        }
        let name = Name { key, reach: address.reach() };
        if let Some(entry) = self.entries.get_mut(&name) {
            entry.announced = Some(address);
            entry.updated_at = now;
            return Ok(());
        }
        if !self.has_lan_capacity(address) {
            return Err(Rejection::Full);
        }
        self.entries.insert(name, Entry::from_announcement(address, now));
        Ok(())
    }

    /// Combines the witnesses of an incoming record with those stored for the same peer.
    fn merge_witnesses(&self, name: Name, incoming: SignedRecord, now: Timestamp) -> SignedRecord {
        let is_accepted = |witness: &Witness| self.accepts_witness(witness, now);
        let (mut merged, witnesses) = incoming.split_witnesses();
        // Stored witnesses go first, so that new ones cannot displace them.
        if let Some(known) = self.record(&name) {
            merged.merge(known.witnesses(), is_accepted);
        }
        merged.merge(&witnesses, is_accepted);
        merged
    }
}

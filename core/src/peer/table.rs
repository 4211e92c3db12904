//! A host's bounded table of known peers. A peer is *tried* once this host has dialled it
//! successfully; tried peers are protected from eviction.

mod admission;
mod capacity;
mod dialling;
mod entry;
mod persistence;
mod rate_limit;
mod share;
mod view;

use std::collections::{BTreeMap, BTreeSet};

pub use self::admission::{Heard, Rejection};
pub use self::capacity::{
    COORDINATOR_MAX, LAN_IP_MAX, LAN_MAX, PEERS_MAX, SOURCE_MAX, SUBNET_MAX, TRIED_MAX,
};
use self::entry::Entry;
pub use self::entry::Source;
pub use self::persistence::Remembered;
use self::rate_limit::DialLimiter;
pub use self::share::Asker;
pub use self::view::{PeerInfo, Provenance};
#[doc(hidden)]
pub use self::{PeerInfo as Acquaintance, Provenance as Why, Rejection as Unheard};
use super::address::{PeerAddress, Reach};
use super::record::{SignedRecord, Witness};
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// Identifies a table entry. A peer with both private and public addresses has two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name {
    /// The peer's key.
    pub key: Key,
    /// The scope of the entry's addresses.
    pub reach: Reach,
}

/// A peer to dial. The connection must authenticate with the peer's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dial {
    /// The table entry.
    pub name: Name,
    /// The address to dial.
    pub address: PeerAddress,
}

/// The peers that a host knows in one project. Its size is bounded for any input; see `PEERS.md`.
#[derive(Clone, Debug)]
pub struct Table {
    own_key: Key,
    project: Key,
    coordinators: BTreeSet<Key>,
    entries: BTreeMap<Name, Entry>,
    limiter: DialLimiter,
}

impl Table {
    /// Creates an empty table for the host with `own_key`.
    #[must_use]
    pub fn new(own_key: Key, project: Key) -> Self {
        let coordinators = BTreeSet::new();
        let entries = BTreeMap::new();
        Self { own_key, project, coordinators, entries, limiter: DialLimiter::default() }
    }

    /// The project's key.
    #[must_use]
    pub fn project(&self) -> Key {
        self.project
    }

    /// Changes the project's key, dropping the records signed for the old one. Peers that were
    /// connected to or announced on the LAN remain.
    pub fn set_project(&mut self, project: Key) {
        if self.project != project {
            self.project = project;
            self.entries.retain(|_, entry| {
                entry.record = None;
                !entry.has_no_address()
            });
        }
    }

    /// Sets the coordinators. One witness from any of them suffices to verify an address.
    pub fn set_coordinators(&mut self, coordinators: BTreeSet<Key>) {
        self.coordinators = coordinators;
    }

    /// Removes expired entries.
    pub fn forget(&mut self, now: Timestamp) {
        self.entries.retain(|_, entry| !entry.is_expired(now));
    }

    /// The number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether the table has no entries.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The keys of all tried peers except coordinators.
    #[must_use]
    pub fn tried_keys(&self) -> BTreeSet<Key> {
        let tried = self.entries.iter().filter(|(_, entry)| entry.is_tried);
        let peers = tried.map(|(name, _)| name.key);
        peers.filter(|key| !self.coordinators.contains(key)).collect()
    }

    /// The newest stored record of a peer.
    #[must_use]
    pub fn record(&self, name: &Name) -> Option<&SignedRecord> {
        self.entries.get(name)?.record.as_ref()
    }

    /// Whether a witness is fresh, and signed by a coordinator, this host or a tried peer.
    fn accepts_witness(&self, witness: &Witness, now: Timestamp) -> bool {
        witness.is_fresh(now) && (self.is_trusted(&witness.by) || self.tried(&witness.by).is_some())
    }

    /// Whether a single witness by this key verifies an address.
    fn is_trusted(&self, key: &Key) -> bool {
        *key == self.own_key || self.coordinators.contains(key)
    }

    /// The peer's entry, if it is tried.
    fn tried(&self, key: &Key) -> Option<&Entry> {
        let from = Name { key: *key, reach: Reach::Machine };
        let to = Name { key: *key, reach: Reach::PUBLIC };
        self.entries.range(from..=to).map(|(_, entry)| entry).find(|entry| entry.is_tried)
    }

    /// Whether an address has a witness from a coordinator or this host, or from two tried peers.
    /// For a public address, those two must be in different subnets.
    fn is_verified(&self, record: &SignedRecord, address: PeerAddress, now: Timestamp) -> bool {
        let mut keys = BTreeSet::new();
        let mut subnets = BTreeSet::new();
        for witness in
            record.witnesses().iter().filter(|it| it.address == address && it.is_fresh(now))
        {
            if self.is_trusted(&witness.by) {
                return true;
            }
            let Some(last_dial) = self.tried(&witness.by).and_then(|entry| entry.last_dial) else {
                continue;
            };
            keys.insert(witness.by);
            subnets.insert(last_dial.address.subnet());
        }
        let independent = if address.reach() == Reach::PUBLIC { subnets.len() } else { keys.len() };
        independent >= 2
    }
}

#[cfg(test)]
mod tests;

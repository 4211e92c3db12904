//! The peers that a host knows: what it keeps of all that it hears.

mod capacity;
mod choice;
mod entry;
mod hearing;
mod memory;
mod pace;
mod share;
mod view;

use std::collections::{BTreeMap, BTreeSet};

use self::entry::Entry;
use self::pace::Pace;
use super::address::{PeerAddress, Reach};
use super::record::{SignedRecord, Witness};
use crate::base::key::Key;
use crate::base::time::Timestamp;

pub use self::capacity::{
    COORDINATOR_MAX, LAN_IP_MAX, LAN_MAX, PEERS_MAX, SOURCE_MAX, SUBNET_MAX, TRIED_MAX,
};
pub use self::entry::Source;
pub use self::hearing::{Heard, Unheard};
pub use self::memory::Remembered;
pub use self::share::Asker;
pub use self::view::{Acquaintance, Why};

/// A peer as somebody who takes calls from so far away. One that does from inside its site and from
/// outside has two of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name {
    /// Its key.
    pub key: Key,
    /// How far its addresses are.
    pub reach: Reach,
}

/// Somebody to dial. Only this key may answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dial {
    /// Whom.
    pub name: Name,
    /// Where.
    pub address: PeerAddress,
}

/// The peers that one host of one project knows. Its size is bounded, whatever it is told: see
/// `PEERS.md`.
#[derive(Clone, Debug)]
pub struct Table {
    own: Key,
    project: Key,
    coordinators: BTreeSet<Key>,
    entries: BTreeMap<Name, Entry>,
    pace: Pace,
}

impl Table {
    /// Nobody is known yet to the host with the key `own`.
    #[must_use]
    pub fn new(own: Key, project: Key) -> Self {
        let (coordinators, entries) = (BTreeSet::new(), BTreeMap::new());
        Self { own, project, coordinators, entries, pace: Pace::default() }
    }

    /// The project's key.
    #[must_use]
    pub fn project(&self) -> Key {
        self.project
    }

    /// The project turns out to have this key. What peers said as those of another one counts no more; that they have answered,
    /// or were sighted, does.
    pub fn set_project(&mut self, project: Key) {
        if self.project != project {
            self.project = project;
            self.entries.retain(|_, entry| {
                entry.record = None;
                !entry.has_nothing()
            });
        }
    }

    /// Whose word counts alone: the coordinators that the project's key names.
    pub fn set_coordinators(&mut self, coordinators: BTreeSet<Key>) {
        self.coordinators = coordinators;
    }

    /// Forgets whoever has not been heard of for too long.
    pub fn forget(&mut self, now: Timestamp) {
        self.entries.retain(|_, entry| !entry.is_over(now));
    }

    /// How many peers are known.
    #[must_use]
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether nobody is known.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Whom this host was linked to: others that are likely to be there.
    #[must_use]
    pub fn tried_keys(&self) -> BTreeSet<Key> {
        let tried = self.entries.iter().filter(|(_, entry)| entry.is_tried);
        let peers = tried.map(|(name, _)| name.key);
        peers.filter(|key| !self.coordinators.contains(key)).collect()
    }

    /// The newest record of a peer that is known.
    #[must_use]
    pub fn record(&self, name: &Name) -> Option<&SignedRecord> {
        self.entries.get(name)?.record.as_ref()
    }

    /// Whether a witness says anything to this host: it was there lately, and is a coordinator, this
    /// host, or a peer that this host has been linked to and keeps.
    fn counts(&self, witness: &Witness, now: Timestamp) -> bool {
        witness.is_fresh(now)
            && (self.is_believed(&witness.by) || self.tried(&witness.by).is_some())
    }

    /// Whose word is enough.
    fn is_believed(&self, key: &Key) -> bool {
        *key == self.own || self.coordinators.contains(key)
    }

    /// What is kept of a peer that has answered.
    fn tried(&self, key: &Key) -> Option<&Entry> {
        let from = Name { key: *key, reach: Reach::Machine };
        let to = Name { key: *key, reach: Reach::World };
        self.entries.range(from..=to).map(|(_, entry)| entry).find(|entry| entry.is_tried)
    }

    /// Whether a peer is known to answer at an address of its record: a coordinator says so, or this
    /// host was there, or two peers were that this host was linked to, of different subnets where that
    /// means different places.
    fn is_vouched(&self, of: &SignedRecord, address: PeerAddress, now: Timestamp) -> bool {
        let mut keys = BTreeSet::new();
        let mut subnets = BTreeSet::new();
        for witness in of.witnesses().iter().filter(|it| it.address == address && it.is_fresh(now))
        {
            if self.is_believed(&witness.by) {
                return true;
            }
            let Some(linked) = self.tried(&witness.by).and_then(|entry| entry.linked) else {
                continue;
            };
            keys.insert(witness.by);
            subnets.insert(linked.address.subnet());
        }
        let voices = if address.reach() == Reach::World { subnets.len() } else { keys.len() };
        voices >= 2
    }
}

#[cfg(test)]
mod tests;

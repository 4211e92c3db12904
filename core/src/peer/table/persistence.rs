//! Saves and restores *tried* peers, which this host has dialled successfully, across restarts.

use super::super::address::PeerAddress;
use super::super::record::{Record, SignedRecord};
use super::capacity::TRIED_MAX;
use super::entry::{Entry, LastDial, TRIED_TTL};
use super::{Dial, Name, Table};
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// A tried peer as stored on disk. It needs no witness, since this host connected to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remembered {
    /// The peer's key.
    pub key: Key,
    /// The address of the last successful dial.
    pub address: PeerAddress,
    /// The time of that dial.
    pub linked_at: Timestamp,
    /// The peer's record, if it had one.
    pub record: Option<SignedRecord>,
}

impl Table {
    /// The tried peers to store, up to [`TRIED_MAX`].
    pub fn remembered(&self) -> impl Iterator<Item = Remembered> {
        let tried = self.entries.iter().filter(|(_, entry)| entry.is_tried);
        tried.filter_map(|(name, entry)| {
            let LastDial { at, address } = entry.last_dial?;
            Some(Remembered { key: name.key, address, linked_at: at, record: entry.record.clone() })
        })
    }

    /// Restores stored peers. The clock or the file may have been altered, so expired entries,
    /// entries beyond the limits and records of other projects are skipped.
    pub fn remember(&mut self, peers: impl IntoIterator<Item = Remembered>, now: Timestamp) {
        for peer in peers.into_iter().take(TRIED_MAX) {
            let Remembered { key, address, linked_at, record } = peer;
            let name = Name { key, reach: address.reach() };
            let is_expired = linked_at > now || now.since(linked_at) > TRIED_TTL;
            if key == self.own_key || is_expired || self.entries.contains_key(&name) {
                continue;
            }
            let record = record.filter(|it| self.is_valid_for(it.record(), name, now));
            let addresses = record.as_ref().map_or(&[][..], |it| it.record().addresses());
            let has_capacity = self.fits_subnet_limit(name, addresses)
                && self.may_be_tried(&Dial { name, address });
            if has_capacity {
                let last_dial = LastDial { at: linked_at, address };
                self.entries.insert(name, Entry::restored(record, last_dial, now));
            }
        }
    }

    fn is_valid_for(&self, record: &Record, name: Name, now: Timestamp) -> bool {
        let matches_entry = *record.key() == name.key && record.reach() == name.reach;
        matches_entry && record.check(&self.project, now).is_ok()
    }
}

//! Selects the records that a host shares with other peers.

use std::collections::BTreeSet;

use rand_core::Rng;

use super::super::VISIT_LIFE_MAX;
use super::super::address::Reach;
use super::super::record::SignedRecord;
use super::super::sample::sample_records;
use super::Table;
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// The peer that requests records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Asker {
    /// The peer's key.
    pub key: Key,
    /// The scope of the peer's connection.
    pub reach: Reach,
}

impl Table {
    /// Up to [`ANSWER_MAX`](crate::peer::ANSWER_MAX) random records of `holders` that this host has
    /// recently connected to. Second-hand records are never shared, so false ones cannot spread.
    /// Private addresses go only to local peers.
    #[must_use]
    pub fn share(
        &self,
        peer: Asker,
        holders: &BTreeSet<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Vec<SignedRecord> {
        let is_shareable = |name: &super::Name| {
            name.key != peer.key && name.reach >= peer.reach && holders.contains(&name.key)
        };
        let entries = self.entries.iter().filter(|(name, _)| is_shareable(name));
        let recent = entries.filter_map(|(_, entry)| {
            let dial = entry.last_dial.filter(|dial| now.since(dial.at) <= VISIT_LIFE_MAX)?;
            let record = entry.record.as_ref().filter(|it| !it.record().has_expired(now))?;
            Some((dial.address, record))
        });
        sample_records(recent.collect(), rng)
    }
}

//! Limits how much of the table one source or address block may fill. A peer is *tried* once this
//! host has dialled it successfully.
//!
//! Bitcoin's address manager hashes addresses into buckets, so that one source reaches few of them.
//! A table of a few hundred entries can count instead, and guarantee that a new entry evicts only
//! one from its own source or from a larger source.

use std::collections::BTreeMap;
use std::mem::discriminant;

use super::super::address::{PeerAddress, Reach, Subnet};
use super::entry::{Entry, Source};
use super::{Dial, Name, Table};

/// Maximum untried peers learned from coordinators.
pub const COORDINATOR_MAX: usize = 96;
/// Maximum untried peers learned from other peers.
pub const PEERS_MAX: usize = 96;
/// Maximum untried peers learned from the peers of one subnet.
pub const SOURCE_MAX: usize = 16;
/// Maximum untried peers learned from LAN announcements.
pub const LAN_MAX: usize = 64;
/// Maximum untried LAN peers at one IP address.
pub const LAN_IP_MAX: usize = 4;
/// Maximum tried peers.
pub const TRIED_MAX: usize = 64;
/// Maximum peers with an address in one public subnet, from all sources.
pub const SUBNET_MAX: usize = 4;
/// Maximum tried peers in one public subnet.
const TRIED_SUBNET_MAX: usize = 2;

impl Table {
    /// Whether the peer can have these addresses without exceeding [`SUBNET_MAX`].
    pub(super) fn fits_subnet_limit(&self, name: Name, addresses: &[PeerAddress]) -> bool {
        let is_full = |address: &PeerAddress| {
            let others = self.entries.iter().filter(|(other, _)| **other != name);
            others.filter(|(_, entry)| is_in_subnet(entry, address.subnet())).count() >= SUBNET_MAX
        };
        // Private addresses are exempt: a lab shares one subnet, and no third party can be harmed.
        name.reach != Reach::PUBLIC || !addresses.iter().any(is_full)
    }

    /// Frees capacity for an entry from `source`. Returns `false` if no entry may be evicted.
    pub(super) fn evict_for_insert(&mut self, source: Source) -> bool {
        let counts = self.counts_by_source(source);
        let source_count = counts.get(&source).copied().unwrap_or(0);
        let total: usize = counts.values().sum();
        let (pool_max, source_max) = match source {
            Source::Coordinator => (COORDINATOR_MAX, COORDINATOR_MAX),
            Source::Peer(_) => (PEERS_MAX, SOURCE_MAX),
            Source::Lan => (LAN_MAX, LAN_MAX),
        };
        if source_count >= source_max {
            self.drop_oldest_of(source);
        } else if total >= pool_max {
            let largest = counts.iter().max_by_key(|(_, count)| **count);
            // Sources of equal size must not evict each other, or they could do so for ever.
            let larger = largest.filter(|(_, count)| **count > source_count + 1);
            let Some((larger, _)) = larger else { return false };
            self.drop_oldest_of(*larger);
        }
        true
    }

    /// Whether a LAN announcement fits. Announcements are unsigned, so a flood of them must not
    /// evict earlier entries, which stay until a dial fails.
    pub(super) fn has_lan_capacity(&self, address: PeerAddress) -> bool {
        let is_lan_entry = |entry: &&Entry| entry.source == Source::Lan && !entry.is_tried;
        let on_lan = || self.entries.values().filter(is_lan_entry);
        let at_ip = |entry: &&Entry| entry.announced.is_some_and(|it| it.ip() == address.ip());
        on_lan().count() < LAN_MAX && on_lan().filter(at_ip).count() < LAN_IP_MAX
    }

    /// Whether a connected peer can become tried. No tried peer is evicted for it, so that a
    /// responsive attacker cannot displace honest peers that are temporarily offline.
    pub(super) fn may_be_tried(&self, dial: &Dial) -> bool {
        let tried = || self.entries.values().filter(|entry| entry.is_tried);
        let subnet = dial.address.subnet();
        let in_subnet =
            |entry: &&Entry| entry.last_dial.is_some_and(|it| it.address.subnet() == subnet);
        let has_capacity = dial.name.reach != Reach::PUBLIC
            || tried().filter(in_subnet).count() < TRIED_SUBNET_MAX;
        has_capacity && tried().count() < TRIED_MAX
    }

    /// Counts the untried peers of each source of the same kind as `source`.
    fn counts_by_source(&self, source: Source) -> BTreeMap<Source, usize> {
        let mut counts = BTreeMap::new();
        let kind = discriminant(&source);
        let is_counted = |entry: &&Entry| !entry.is_tried && discriminant(&entry.source) == kind;
        for entry in self.entries.values().filter(is_counted) {
            *counts.entry(entry.source).or_default() += 1;
        }
        counts
    }

    /// Evicts the least recently updated untried peer of `source`.
    fn drop_oldest_of(&mut self, source: Source) {
        let candidates = self.entries.iter().filter(|(_, it)| it.source == source && !it.is_tried);
        let oldest = candidates.min_by_key(|(_, entry)| entry.updated_at).map(|(name, _)| *name);
        oldest.and_then(|name| self.entries.remove(&name));
    }
}

fn is_in_subnet(entry: &Entry, subnet: Subnet) -> bool {
    entry.addresses().iter().any(|address| address.subnet() == subnet)
}

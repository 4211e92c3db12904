//! The coordinator's registry of the addresses at which hosts accept peer connections.
//!
//! Hosts register their records. The coordinator dials back only the IP address of the host's own
//! connection, so it cannot be aimed at a third party. It signs a witness for each address that
//! answers, and shares only witnessed records.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::RangeInclusive;

use rand_core::Rng;

use super::address::{PeerAddress, Reach, Subnet};
use super::holders::{ClaimError, Holders};
use super::record::{RecordError, SignedRecord, Witness};
use super::sample::sample_records;
use super::table::{Asker, Name};
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};

/// Minimum interval between dial-backs to a peer, however often it registers.
const DIAL_BACK_INTERVAL_MIN: Span = Span::minutes(1);
/// A registration renews witnesses older than this, well before they expire.
const WITNESS_RENEWAL_AGE: Span = Span::hours(8);

/// Why a registration was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unregistered {
    /// The record is expired or otherwise invalid.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// The record is not the caller's own.
    #[error("a host can register only its own addresses for file sharing")]
    Other,
    /// A remote host tried to register a private or loopback address.
    #[error("a remote host cannot register private or loopback addresses")]
    TooNear,
    /// A different record with the same or a higher sequence number is registered.
    #[error("version {seq} of a peer's addresses is not newer than stored version {known}")]
    Replayed {
        /// The registered record's sequence number.
        known: u64,
        /// The rejected record's sequence number.
        seq: u64,
    },
    /// The tracker is at capacity.
    #[error("the coordinator has reached its limit of file-sharing workers; try again later")]
    Full,
}

#[derive(Clone, Debug)]
struct Registration {
    record: SignedRecord,
    dialled_back_at: Option<Timestamp>,
}

impl Registration {
    /// An address with a fresh witness, unless the record has expired.
    fn verified_address(&self, now: Timestamp) -> Option<PeerAddress> {
        let witnesses = self.record.witnesses().iter().find(|it| it.is_fresh(now));
        witnesses.filter(|_| !self.record.record().has_expired(now)).map(|witness| witness.address)
    }
}

/// The registered peers of one project.
#[derive(Clone, Debug)]
pub struct Tracker {
    own_key: Key,
    project: Key,
    peers_max: usize,
    peers: BTreeMap<Name, Registration>,
    holders: Holders,
}

impl Tracker {
    /// Creates an empty tracker for the coordinator with `own_key`, limited to `peers_max` records
    /// and the holders of `blobs_max` blobs.
    #[must_use]
    pub fn new(own_key: Key, project: Key, peers_max: usize, blobs_max: usize) -> Self {
        let peers = BTreeMap::new();
        let holders = Holders::new(blobs_max);
        Self { own_key, project, peers_max, peers, holders }
    }

    /// Registers the verified record of a host connected from `remote_ip`. Returns the addresses to
    /// dial back now. Call [`Self::witness`] for each that authenticates with the host's key.
    ///
    /// # Errors
    /// If the record is rejected. Any earlier registration is unchanged.
    pub fn register(
        &mut self,
        caller: &Key,
        incoming: SignedRecord,
        remote_ip: IpAddr,
        now: Timestamp,
    ) -> Result<Vec<PeerAddress>, Unregistered> {
        let record = incoming.record();
        record.check(&self.project, now)?;
        if record.key() != caller {
            return Err(Unregistered::Other);
        }
        if record.reach() < Reach::of_link(remote_ip) {
            return Err(Unregistered::LOCAL_ADDRESS);
        }
        let name = Name { key: *caller, reach: record.reach() };
        let known = self.peers.get(&name);
        let stored = known.map(|known| known.record.record());
        let is_same = stored == Some(record);
        if let Some(stored) = stored.filter(|stored| !is_same && record.seq() <= stored.seq()) {
            return Err(Unregistered::Replayed { known: stored.seq(), seq: record.seq() });
        }
        let is_new = known.is_none();
        if is_new && self.peers.len() >= self.peers_max {
            self.forget(now);
            if self.peers.len() >= self.peers_max {
                return Err(Unregistered::Full);
            }
        }
        let known = self.peers.get(&name);
        // Only this coordinator's own witnesses are stored.
        let witnesses = known.map(|known| known.record.witnesses().to_vec()).unwrap_or_default();
        let dialled_back_at = known.and_then(|known| known.dialled_back_at);
        let (mut record, _others) = incoming.split_witnesses();
        record.merge(&witnesses, |witness| witness.is_fresh(now));
        let due = addresses_to_dial(&record, remote_ip, dialled_back_at, now);
        let dialled_back_at = if due.is_empty() { dialled_back_at } else { Some(now) };
        self.peers.insert(name, Registration { record, dialled_back_at });
        Ok(due)
    }

    /// Records a successful dial-back.
    pub fn witness(&mut self, name: &Name, witness: Witness, now: Timestamp) {
        let own_key = self.own_key;
        if let Some(peer) = self.peers.get_mut(name) {
            peer.record.merge(&[witness], |it| it.by == own_key && it.is_fresh(now));
        }
    }

    /// A peer's registered record.
    #[must_use]
    pub fn record(&self, name: &Name) -> Option<&SignedRecord> {
        self.peers.get(name).map(|peer| &peer.record)
    }

    /// Records that a host holds a blob. The caller must have checked that the blob belongs to a
    /// unit leased to the host.
    ///
    /// # Errors
    /// If a limit on holders or blobs is reached.
    pub fn claim(
        &mut self,
        blob: Digest,
        key: Key,
        remote_ip: IpAddr,
        now: Timestamp,
    ) -> Result<(), ClaimError> {
        let is_public = Reach::of_link(remote_ip) == Reach::PUBLIC;
        self.holders.claim(blob, key, is_public.then(|| Subnet::of(remote_ip)), now)
    }

    /// A sample of a blob's holders. The caller must have checked that the blob belongs to a unit
    /// leased to `requester`.
    #[must_use]
    pub fn share(
        &self,
        requester: Asker,
        blob: &Digest,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Vec<SignedRecord> {
        self.name(requester, &self.holders.of(blob, now), now, rng)
    }

    /// A sample of the records of those `hosts` that this coordinator has reached.
    #[must_use]
    pub fn name(
        &self,
        requester: Asker,
        hosts: &BTreeSet<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Vec<SignedRecord> {
        let visible_records = |key: Key| {
            let [from, to] = [requester.reach, Reach::PUBLIC].map(|reach| Name { key, reach });
            self.peers.range(from..=to).map(|(_, peer)| peer)
        };
        let others = hosts.iter().copied().filter(|key| *key != requester.key);
        let visible = others.flat_map(visible_records);
        let reached = visible.filter_map(|peer| Some((peer.verified_address(now)?, &peer.record)));
        sample_records(reached.collect(), rng)
    }

    /// Whether a dial-back recently succeeded, so that peers may dial the host.
    #[must_use]
    pub fn is_reachable(&self, key: Key, now: Timestamp) -> bool {
        self.peers.range(entry_range(key)).any(|(_, peer)| peer.verified_address(now).is_some())
    }

    /// A host's registered addresses.
    #[must_use]
    pub fn addresses(&self, key: Key) -> BTreeSet<PeerAddress> {
        let records = self.peers.range(entry_range(key)).map(|(_, peer)| peer.record.record());
        records.flat_map(|record| record.addresses().iter().copied()).collect()
    }

    /// Removes a host's records and blob claims.
    pub fn leave(&mut self, key: Key) {
        self.peers.retain(|name, _| name.key != key);
        self.holders.leave(&key);
    }

    /// Removes expired records and blob claims.
    pub fn forget(&mut self, now: Timestamp) {
        self.peers.retain(|_, peer| !peer.record.record().has_expired(now));
        self.holders.forget(now);
    }

    /// The number of registered records.
    #[must_use]
    pub fn len(&self) -> usize {
        self.peers.len()
    }

    /// Whether no record is registered.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.peers.is_empty()
    }
}

/// The range of a host's entries, one per address scope.
fn entry_range(key: Key) -> RangeInclusive<Name> {
    Name { key, reach: Reach::Machine }..=Name { key, reach: Reach::PUBLIC }
}

/// The record's addresses that have the caller's IP address and no recent witness.
fn addresses_to_dial(
    record: &SignedRecord,
    remote_ip: IpAddr,
    dialled_back_at: Option<Timestamp>,
    now: Timestamp,
) -> Vec<PeerAddress> {
    if dialled_back_at.is_some_and(|at| now.since(at) < DIAL_BACK_INTERVAL_MIN) {
        return Vec::new();
    }
    let is_due = |address: &&PeerAddress| {
        let witnesses = record.witnesses().iter().filter(|witness| witness.address == **address);
        address.ip() == remote_ip.to_canonical()
            && witnesses.into_iter().all(|it| now.since(it.seen_at) >= WITNESS_RENEWAL_AGE)
    };
    record.record().addresses().iter().filter(is_due).copied().collect()
}

#[cfg(test)]
mod tests;

//! Per-peer traffic statistics and bans, across all blobs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use manyhands_core::base::digest::Digest;
use manyhands_core::peer::Reach;
use manyhands_core::swarm::Role;
use manyhands_proto::identity::PublicKey;

/// Maximum tracked peers. At the limit, a peer that is neither connected nor banned is evicted.
const PEERS_MAX: usize = 1_024;

/// Statistics for one peer or origin, since this host started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerStats {
    /// Whether it is a peer or an origin.
    pub role: Role,
    /// Whether its latest connection was on this machine, a private network or the internet.
    pub reach: Reach,
    /// Bytes of piece data sent to it.
    pub sent_bytes: u64,
    /// Bytes of piece data received from it.
    pub received_bytes: u64,
    /// Whether it is banned for sending corrupt data or violating the protocol.
    pub is_blamed: bool,
    /// For each blob with an open stream: the number of pieces that it advertises, and the total.
    pub holds: BTreeMap<Digest, (u32, u32)>,
}

/// Piece data exchanged with other workers. Traffic with origins is excluded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flow {
    /// Bytes uploaded.
    pub given_bytes: u64,
    /// Bytes downloaded.
    pub taken_bytes: u64,
}

#[derive(Debug, Default)]
pub(crate) struct StatsTable(Mutex<Counters>);

#[derive(Debug, Default)]
struct Counters {
    peers: BTreeMap<PublicKey, PeerStats>,
    /// All piece data transferred since the last `take_total_bytes`.
    total_bytes: u64,
    /// Piece data exchanged with workers since the last `take_flow`.
    flow: Flow,
}

impl StatsTable {
    pub(crate) fn record_connection(&self, key: PublicKey, role: Role, reach: Reach) {
        let mut counters = self.lock();
        if !counters.peers.contains_key(&key) && counters.peers.len() >= PEERS_MAX {
            let is_evictable = |peer: &PeerStats| peer.holds.is_empty() && !peer.is_banned();
            let victim = counters.peers.iter().find(|(_, peer)| is_evictable(peer));
            let Some(victim) = victim.map(|(key, _)| *key) else { return };
            counters.peers.remove(&victim);
        }
        let new_stats = || PeerStats {
            role,
            reach,
            sent_bytes: 0,
            received_bytes: 0,
            is_blamed: false,
            holds: BTreeMap::new(),
        };
        let peer = counters.peers.entry(key).or_insert_with(new_stats);
        (peer.role, peer.reach) = (role, reach);
    }

    pub(crate) fn record_sent(&self, key: &PublicKey, bytes: u64) {
        let mut counters = self.lock();
        counters.total_bytes = counters.total_bytes.saturating_add(bytes);
        if counters.is_worker(key) {
            counters.flow.add_sent(bytes);
        }
        if let Some(peer) = counters.peers.get_mut(key) {
            peer.sent_bytes = peer.sent_bytes.saturating_add(bytes);
        }
    }

    pub(crate) fn record_received(&self, key: &PublicKey, bytes: u64) {
        let mut counters = self.lock();
        counters.total_bytes = counters.total_bytes.saturating_add(bytes);
        if counters.is_worker(key) {
            counters.flow.add_received(bytes);
        }
        if let Some(peer) = counters.peers.get_mut(key) {
            peer.received_bytes = peer.received_bytes.saturating_add(bytes);
        }
    }

    pub(crate) fn ban(&self, key: &PublicKey) {
        if let Some(peer) = self.lock().peers.get_mut(key) {
            peer.set_is_banned(true);
        }
    }

    pub(crate) fn is_banned(&self, key: &PublicKey) -> bool {
        self.lock().peers.get(key).is_some_and(|peer| peer.is_banned())
    }

    /// Replaces the neighbours of `blob`. `held` has the number of pieces that each one advertises.
    pub(crate) fn set_neighbours(
        &self,
        blob: Digest,
        pieces: u32,
        held: impl IntoIterator<Item = (PublicKey, u32)>,
    ) {
        let held: BTreeMap<PublicKey, u32> = held.into_iter().collect();
        for (key, peer) in &mut self.lock().peers {
            match held.get(key) {
                Some(held) => drop(peer.holds.insert(blob, (*held, pieces))),
                None => drop(peer.holds.remove(&blob)),
            }
        }
    }

    /// Returns and resets the count of all piece data transferred.
    pub(crate) fn take_total_bytes(&self) -> u64 {
        std::mem::take(&mut self.lock().total_bytes)
    }

    /// Returns and resets the count of piece data exchanged with workers.
    pub(crate) fn take_flow(&self) -> Flow {
        std::mem::take(&mut self.lock().flow)
    }

    /// Counts the workers that are a neighbour for at least one blob.
    pub(crate) fn connected_workers(&self) -> usize {
        let is_connected = |peer: &&PeerStats| peer.role == Role::Peer && !peer.holds.is_empty();
        self.lock().peers.values().filter(is_connected).count()
    }

    pub(crate) fn snapshot(&self) -> BTreeMap<PublicKey, PeerStats> {
        self.lock().peers.clone()
    }

    pub(crate) fn banned(&self) -> BTreeSet<PublicKey> {
        let counters = self.lock();
        counters.peers.iter().filter(|(_, peer)| peer.is_banned()).map(|(key, _)| *key).collect()
    }

    fn lock(&self) -> MutexGuard<'_, Counters> {
        // These are only counters, so they remain usable after a panic.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Counters {
    /// An untracked key counts as a worker: origins are few and connected, so they are not evicted.
    fn is_worker(&self, key: &PublicKey) -> bool {
        self.peers.get(key).is_none_or(|peer| peer.role == Role::Peer)
    }
}

#[cfg(test)]
mod tests {
    use manyhands_proto::identity::Identity;

    use super::*;

    fn key(number: u16) -> PublicKey {
        Identity::from_seed(&Digest::of(&number.to_be_bytes()).0).public_key()
    }

    #[test]
    fn eviction_spares_neighbours_and_banned_peers() {
        let stats = StatsTable::default();
        let banned_peer = key(0);
        let neighbour = key(1);
        let blob = Digest([1; 32]);
        for number in 0..=1_024 {
            stats.record_connection(key(number), Role::Peer, Reach::PRIVATE);
            if number == 1 {
                stats.ban(&banned_peer);
                stats.set_neighbours(blob, 4, [(neighbour, 3)]);
            }
        }
        let snapshot = stats.snapshot();
        assert_eq!(snapshot.len(), PEERS_MAX);
        assert!(stats.is_banned(&banned_peer) && snapshot.contains_key(&key(1_024)));
        assert_eq!(snapshot[&neighbour].holds, BTreeMap::from([(blob, (3, 4))]));
        stats.set_neighbours(blob, 4, []);
        assert!(stats.snapshot()[&neighbour].holds.is_empty());
    }

    #[test]
    fn bytes_are_counted_per_peer_and_in_total() {
        let stats = StatsTable::default();
        stats.record_connection(key(1), Role::Origin, Reach::PUBLIC);
        stats.record_received(&key(1), 5);
        stats.record_sent(&key(1), 2);
        // Traffic with an untracked peer still counts toward the total.
        stats.record_sent(&key(2), 3);
        let origin = &stats.snapshot()[&key(1)];
        assert_eq!((origin.received_bytes, origin.sent_bytes), (5, 2));
        assert_eq!([stats.take_total_bytes(), stats.take_total_bytes()], [10, 0]);
    }

    #[test]
    fn flow_excludes_traffic_with_origins() {
        let stats = StatsTable::default();
        stats.record_connection(key(1), Role::Origin, Reach::PUBLIC);
        stats.record_connection(key(2), Role::Peer, Reach::PRIVATE);
        stats.record_received(&key(1), 100);
        stats.record_received(&key(2), 5);
        stats.record_sent(&key(2), 2);
        // An untracked peer counts as a worker.
        stats.record_sent(&key(3), 3);
        assert_eq!(stats.take_flow(), Flow { given_bytes: 5, taken_bytes: 5 });
        assert_eq!(stats.take_flow(), Flow::default());
    }

    #[test]
    fn connected_count_includes_each_worker_once_and_no_origins() {
        let stats = StatsTable::default();
        stats.record_connection(key(1), Role::Origin, Reach::PUBLIC);
        stats.record_connection(key(2), Role::Peer, Reach::PRIVATE);
        stats.record_connection(key(3), Role::Peer, Reach::PRIVATE);
        assert_eq!(stats.connected_workers(), 0);
        let [first, second] = [1, 2].map(|byte| Digest([byte; 32]));
        stats.set_neighbours(first, 4, [(key(1), 4), (key(2), 0)]);
        stats.set_neighbours(second, 4, [(key(2), 1)]);
        assert_eq!(stats.connected_workers(), 1);
        stats.set_neighbours(first, 4, []);
        stats.set_neighbours(second, 4, []);
        assert_eq!(stats.connected_workers(), 0);
    }
}

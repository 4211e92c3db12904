//! Gives blob tasks uniform access to a coordinator's tracker or a worker's peer table. Those
//! decide which peer records are trusted, dialled and shared.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use manyhands_core::base::key::Key;
use manyhands_core::peer::{Asker, Dial, Name, Reach, SignedRecord, Source, Table, Tracker, Visit};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::peer;
use rand_core::Rng;

use crate::clock::now;

/// A shared handle to the peers that a host knows.
#[derive(Clone, Debug)]
pub enum PeerDirectory {
    /// A coordinator's registry of workers. A coordinator never dials peers for a blob.
    Tracker(Arc<Mutex<Tracker>>),
    /// A worker's table of trusted peers.
    Table(Arc<Mutex<Table>>),
}

impl PeerDirectory {
    /// Returns up to eight random records of the peers in `keys` that `requester` can dial.
    pub(crate) fn sample(
        &self,
        keys: &BTreeSet<Key>,
        requester: Asker,
        rng: &mut impl Rng,
    ) -> Vec<SignedRecord> {
        match self {
            Self::Tracker(tracker) => lock(tracker).name(requester, keys, now(), rng),
            Self::Table(table) => lock(table).share(requester, keys, now(), rng),
        }
    }

    /// Whether the peer with `key` is known to accept connections.
    pub(crate) fn is_reachable(&self, key: &PublicKey) -> bool {
        match self {
            Self::Tracker(tracker) => lock(tracker).is_reachable(core_key(key), now()),
            // Only origins call this, and they use a tracker.
            Self::Table(_) => false,
        }
    }

    /// Offers the table a record that arrived over a connection with the scope `reach`. Returns
    /// whether the table now contains that peer.
    pub(crate) fn add_record(&self, record: SignedRecord, source: Source, reach: Reach) -> bool {
        let Self::Table(table) = self else { return false };
        let mut table = lock(table);
        let name = Name { key: *record.record().key(), reach: record.record().reach() };
        if let Err(reason) = table.insert_record(record, source, reach, now()) {
            tracing::debug!(key = ?name.key, %reason, "rejected a peer record");
        }
        table.record(&name).is_some()
    }

    /// Returns the known peers on this machine or on a private network.
    pub(crate) fn local_peers(&self) -> BTreeSet<Key> {
        let Self::Table(table) = self else { return BTreeSet::new() };
        let table = lock(table);
        let local = table.peers().filter(|peer| peer.name.reach < Reach::PUBLIC);
        local.map(|peer| peer.name.key).collect()
    }

    /// Chooses the next peer to dial among those that match `filter`.
    pub(crate) fn next_dial(
        &self,
        filter: impl Fn(&Name) -> bool,
        rng: &mut impl Rng,
    ) -> Option<Dial> {
        let Self::Table(table) = self else { return None };
        lock(table).next_dial_to(filter, now(), rng)
    }

    /// Records that a peer was reached, and signs a witness statement to share with its record.
    pub(crate) fn record_success(&self, dial: &Dial, identity: &Identity) {
        let Self::Table(table) = self else { return };
        let mut table = lock(table);
        let now = now();
        table.linked(dial, now);
        let Some(signed) = table.record(&dial.name) else { return };
        let project = *signed.record().project();
        let key = dial.name.key;
        let address = dial.address;
        let visit = Visit { project, key, address, seen_at: now };
        table.witness(&dial.name, peer::witness(identity, &visit), now);
    }

    /// Records that a peer was unreachable or had the wrong key.
    pub(crate) fn record_failure(&self, dial: &Dial, rng: &mut impl Rng) {
        let Self::Table(table) = self else { return };
        lock(table).failed(dial, now(), rng);
    }
}

/// Converts a key to the core's representation.
pub(crate) fn core_key(key: &PublicKey) -> Key {
    Key(*key.as_bytes())
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // Peer data is only a hint, so it remains usable after a panic.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

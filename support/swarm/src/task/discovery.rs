//! Finds neighbours for a blob: dials peers and origins, and exchanges signed peer records.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use manyhands_core::base::key::Key;
use manyhands_core::peer::{Asker, Name, Reach};
use manyhands_core::swarm::{NEIGHBOURS_MAX, PeerId, Role};
use manyhands_net::link::Endpoint;
use manyhands_proto::identity::PublicKey;

use super::state::{Neighbour, Task};
use crate::dial::{Target, dial};
use crate::directory::core_key;
use crate::event::DialFailure;
use crate::wire::{self, Open};

/// Maximum concurrent connection attempts to peers.
const DIALS_MAX: usize = 8;

/// How long to wait for data from local peers before dialling the origins.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(1);

impl Task {
    /// Dials peers on the local network first, to avoid downloading from the internet. If none are
    /// known, dials the origins.
    pub(super) fn start_discovery(&mut self) {
        if !self.exchange.held().is_full() {
            for key in self.settings.known.local_peers() {
                self.candidates.add_trusted(key);
            }
        }
        if self.candidates.is_empty() {
            self.dial_origins();
        } else {
            self.local_deadline = Some(Instant::now() + LOCAL_TIMEOUT);
            self.dial_candidates();
        }
    }

    /// Dials the origins once local peers have stopped delivering.
    pub(super) fn fall_back_to_origins(&mut self) {
        let Some(deadline) = self.local_deadline else { return };
        if self.exchange.load().fetches > 0 {
            self.local_deadline = Some(Instant::now() + LOCAL_TIMEOUT);
        } else if self.has_no_peers() || Instant::now() >= deadline {
            self.local_deadline = None;
            self.dial_origins();
        }
    }

    pub(super) fn on_dial_failure(&mut self, failure: &DialFailure) {
        self.dialling.remove(&failure.key);
        let directory = &self.settings.known;
        let identity = &self.settings.identity;
        match &failure.dial {
            Some(dial) if failure.was_reachable => directory.record_success(dial, identity),
            Some(dial) => directory.record_failure(dial, &mut self.rng),
            None => {}
        }
        self.fall_back_to_origins();
        self.publish_status();
    }

    pub(super) fn dial_origins(&mut self) {
        if self.local_deadline.is_some() {
            return;
        }
        for origin in self.origins.clone() {
            if self.find_neighbour(&origin.key).is_none() {
                self.dial(origin);
            }
        }
    }

    /// Dials the candidates that are due. A host with the complete blob tries each only once.
    pub(super) fn dial_candidates(&mut self) {
        let now = self.now();
        let is_dialable = |key: &Key| {
            let key = PublicKey::from_bytes(key.as_bytes());
            key.is_ok_and(|key| !self.is_blocked(&key) && self.find_neighbour(&key).is_none())
        };
        let due = self.candidates.due(self.exchange.held().is_full(), now);
        let mut due: BTreeSet<Key> = due.filter(|key| is_dialable(key)).copied().collect();
        while self.dialling.len() < DIALS_MAX {
            let max_reach = if self.settings.is_near_only { Reach::PRIVATE } else { Reach::PUBLIC };
            let filter = |name: &Name| name.reach <= max_reach && due.contains(&name.key);
            let Some(dial) = self.settings.known.next_dial(filter, &mut self.rng) else { return };
            due.remove(&dial.name.key);
            self.candidates.dialled(&dial.name.key, now);
            let Ok(key) = PublicKey::from_bytes(dial.name.key.as_bytes()) else { continue };
            let endpoint = Endpoint::Pinned { address: dial.address.socket_addr().into(), key };
            self.dial(Target { key, endpoint, role: Role::Peer, dial: Some(dial) });
        }
    }

    fn dial(&mut self, target: Target) {
        let is_full = self.neighbours.len() + self.dialling.len() >= NEIGHBOURS_MAX;
        if is_full || self.is_blocked(&target.key) || !self.dialling.insert(target.key) {
            return;
        }
        let open = Open { digest: self.blob.digest(), geometry: self.blob.geometry() };
        let identity = self.settings.identity.clone();
        self.subtasks.spawn(dial(target, identity, open, self.events.clone()));
    }

    /// Asks a neighbour for the records of other peers in this blob's swarm.
    pub(super) fn request_peer_records(&mut self, peer: PeerId) {
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return };
        if neighbour.outbox.send_control(wire::seek()) {
            neighbour.peer_exchange.record_request();
        }
    }

    /// Sends a neighbour the records of some other neighbours, subject to a rate limit. A host
    /// shares only peers that it has successfully dialled itself.
    pub(super) fn send_peer_records(&mut self, peer: PeerId) {
        let now = self.now();
        let keys = self.neighbours.values().map(|neighbour| core_key(&neighbour.key)).collect();
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return };
        if !neighbour.peer_exchange.may_respond(now) {
            return;
        }
        let records = self.settings.known.sample(&keys, requester(neighbour), &mut self.rng);
        if !records.is_empty() {
            neighbour.peer_exchange.record_response_sent(now);
            neighbour.outbox.send_control(wire::records(records));
        }
    }

    /// On an origin, sends a new peer's record to the neighbours that accept no connections. The
    /// new peer cannot dial them, so they must dial it.
    pub(super) fn introduce_to_unreachable_peers(&mut self, peer: PeerId) {
        let Some(key) = self.neighbours.get(&peer).map(|neighbour| neighbour.key) else { return };
        let directory = &self.settings.known;
        if !self.exchange.is_origin() || !directory.is_reachable(&key) {
            return;
        }
        let new_peer = BTreeSet::from([core_key(&key)]);
        for neighbour in self.neighbours.values().filter(|n| !directory.is_reachable(&n.key)) {
            let records = directory.sample(&new_peer, requester(neighbour), &mut self.rng);
            if !records.is_empty() {
                neighbour.outbox.send_control(wire::records(records));
            }
        }
    }
}

fn requester(neighbour: &Neighbour) -> Asker {
    Asker { key: core_key(&neighbour.key), reach: neighbour.reach }
}

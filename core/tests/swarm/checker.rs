//! Observes the hosts' messages and effects, and asserts the swarm's invariants.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::internal::SendMessage;
use manyhands_core::swarm::{
    Effect, Exchange, Message, NEIGHBOURS_MAX, PUSHES_MAX, PeerId, UPLOADS_MAX, WANTS_MAX,
};

/// Tracks each host's outstanding requests per neighbour.
#[derive(Debug, Default)]
pub(crate) struct InvariantChecker {
    requested: BTreeMap<(usize, PeerId), BTreeSet<u32>>,
    /// The number of pieces requested from a second neighbour.
    pub(crate) duplicate_requests: usize,
}

impl InvariantChecker {
    /// Asserts the invariants after a host has handled an event.
    pub(crate) fn check(&mut self, host: usize, exchange: &Exchange, effects: &[Effect]) {
        for effect in effects {
            match effect {
                SendMessage { peer, message: Message::Want { piece, .. } } => {
                    self.on_request(host, *peer, *piece, exchange);
                }
                SendMessage { peer, message: Message::Cancel(piece) } => {
                    self.on_fetch_ended(host, *peer, *piece);
                }
                Effect::Drop { peer, .. } => self.on_disconnect(host, *peer),
                SendMessage { .. }
                | Effect::Upload { .. }
                | Effect::Stop { .. }
                | &Effect::FIND_PEERS
                | Effect::Finished => {}
            }
        }
        let load = exchange.load();
        assert!(load.neighbours <= NEIGHBOURS_MAX, "host {host}: {load:?}");
        assert!(load.uploads <= UPLOADS_MAX, "host {host}: {load:?}");
        let per_neighbour = WANTS_MAX + PUSHES_MAX;
        assert!(load.fetches <= per_neighbour * load.neighbours, "host {host}: {load:?}");
        assert!(load.requests <= per_neighbour * load.neighbours, "host {host}: {load:?}");
    }

    fn on_request(&mut self, host: usize, peer: PeerId, piece: u32, exchange: &Exchange) {
        let entries = || self.requested.iter().filter(|((requester, _), _)| *requester == host);
        let host_requests = || entries().map(|(_, pieces)| pieces);
        let sources = host_requests().filter(|pieces| pieces.contains(&piece)).count();
        assert!(sources <= 1, "host {host} requested piece {piece} from a third neighbour");
        assert!(!exchange.held().contains(piece), "host {host} requested held piece {piece}");
        if sources == 1 {
            self.duplicate_requests += 1;
            let in_flight: BTreeSet<u32> = host_requests().flatten().copied().collect();
            let missing = exchange.held().count() - exchange.held().len();
            // Pushes from the origin are in flight too, but are not tracked here.
            assert!(
                in_flight.len() + PUSHES_MAX >= missing as usize,
                "host {host} requested piece {piece} twice while {missing} pieces were missing"
            );
        }
        let requested = self.requested.entry((host, peer)).or_default();
        assert!(requested.insert(piece), "host {host} requested {piece} twice from {peer:?}");
        assert!(requested.len() <= WANTS_MAX, "host {host} requested {requested:?} from {peer:?}");
    }

    /// Records that a requested piece arrived, or was refused or cancelled.
    pub(crate) fn on_fetch_ended(&mut self, host: usize, peer: PeerId, piece: u32) {
        if let Some(requested) = self.requested.get_mut(&(host, peer)) {
            requested.remove(&piece);
        }
    }

    pub(crate) fn on_message(&mut self, host: usize, from: PeerId, message: &Message) {
        if let Message::Refuse(piece) = message {
            self.on_fetch_ended(host, from, *piece);
        }
    }

    pub(crate) fn on_disconnect(&mut self, host: usize, peer: PeerId) {
        self.requested.remove(&(host, peer));
    }
}

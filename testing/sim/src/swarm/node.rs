//! A node of a simulated swarm: the real state machine, with its link and connections.

use std::collections::BTreeMap;

use manyhands_core::swarm::{Exchange, PeerId};

use super::access_link::AccessLink;
use super::event::NodeIndex;
use crate::random::SimRng;

/// A node's role in the swarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NodeKind {
    /// The coordinator, which has the blob from the start.
    Origin,
    /// Downloads the blob and uploads the pieces that it has.
    Honest,
    /// Behaves honestly, but leaves at a random time, possibly before it has the blob.
    Leaving,
    /// Claims to have every piece from the start, and uploads corrupt data.
    FakeSeeder,
    /// Downloads like an honest peer, but uploads corrupt data.
    CorruptRelay,
}

#[derive(Debug)]
pub(super) struct Node {
    pub(super) kind: NodeKind,
    pub(super) exchange: Exchange,
    pub(super) rng: SimRng,
    pub(super) link: AccessLink,
    /// Whether the node accepts incoming connections.
    pub(super) is_reachable: bool,
    pub(super) is_online: bool,
    pub(super) finished_at_us: Option<u64>,
    /// For each sender and incomplete piece, the number of parts received in order.
    pub(super) parts_received: BTreeMap<(PeerId, u32), u32>,
    /// The nodes that sent corrupt data, which this node never connects to again.
    pub(super) banned: Vec<NodeIndex>,
    /// The node at the other end of each connection.
    pub(super) peers: BTreeMap<PeerId, NodeIndex>,
    /// Bytes that were received and discarded.
    pub(super) wasted_bytes: u64,
}

impl Node {
    pub(super) fn new(kind: NodeKind, exchange: Exchange, link: AccessLink, rng: SimRng) -> Self {
        Self {
            kind,
            exchange,
            rng,
            link,
            is_reachable: true,
            is_online: false,
            finished_at_us: None,
            parts_received: BTreeMap::new(),
            banned: Vec::new(),
            peers: BTreeMap::new(),
            wasted_bytes: 0,
        }
    }

    pub(super) fn is_hostile(&self) -> bool {
        matches!(self.kind, NodeKind::FakeSeeder | NodeKind::CorruptRelay)
    }

    /// Whether `other` is banned or already connected, so that a new connection is refused.
    pub(super) fn rejects(&self, other: NodeIndex) -> bool {
        self.banned.contains(&other) || self.peer_id(other).is_some()
    }

    /// The ID under which this node is connected to `other`.
    pub(super) fn peer_id(&self, other: NodeIndex) -> Option<PeerId> {
        self.peers.iter().find(|(_, node)| **node == other).map(|(peer, _)| *peer)
    }

    /// Removes a connection and discards its unfinished transfers in both directions.
    pub(super) fn remove_peer(&mut self, peer: PeerId) {
        self.peers.remove(&peer);
        self.link.cancel_all(peer);
        self.parts_received.retain(|(from, _), _| *from != peer);
    }
}

//! The events of a simulated swarm.

use manyhands_core::swarm::{Message, PeerId};

use crate::timeline::Timeline;

/// The index of a node in the swarm. The origin, which has the blob from the start, is node 0.
pub(super) type NodeIndex = usize;

/// An event at one node.
#[derive(Debug)]
pub(super) enum Event {
    /// The node joins the swarm.
    Arrive,
    /// The node leaves without notifying its peers first.
    Leave,
    /// The node's timer fires, once a second.
    Tick,
    /// The node's uplink has finished sending a part.
    PartSent,
    Connected(PeerId),
    Disconnected(PeerId),
    /// A control message arrives.
    Message(PeerId, Box<Message>),
    PartReceived(PeerId, Part),
    /// The origin receives a report that a node sent corrupt data.
    Accusation {
        accuser: NodeIndex,
        accused: NodeIndex,
    },
}

/// A part of a piece. A blob is divided into pieces, and each piece is sent as a series of parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) piece: u32,
    /// The part's index within the piece.
    pub(super) index: u32,
    pub(super) is_last: bool,
    pub(super) is_corrupt: bool,
}

/// The pending events and their nodes, ordered by time in microseconds.
pub(super) type EventQueue = Timeline<u64, (NodeIndex, Event)>;

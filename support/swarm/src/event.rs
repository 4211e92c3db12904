//! The events that a blob's task receives from the swarm and from its own subtasks.

use manyhands_core::peer::{Dial, Reach, Source};
use manyhands_core::swarm::{PeerId, Role};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::PeerMessage;
use tonic::Streaming;

use crate::blob::BlobError;
use crate::outbox::Outbox;
use crate::wire::Inbound;

#[derive(Debug)]
pub(crate) enum TaskEvent {
    Connected(Box<Connection>),
    DialFailed(DialFailure),
    Received(PeerId, Inbound),
    InvalidMessage(PeerId),
    Disconnected(PeerId),
    PartSent { to: PeerId, piece: u32 },
    ReadFailed { to: PeerId, error: BlobError },
    PieceChecked { from: PeerId, piece: u32, result: Result<(), BlobError> },
}

/// A host was unreachable, or refused the stream.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DialFailure {
    pub(crate) key: PublicKey,
    pub(crate) dial: Option<Dial>,
    /// Whether the TLS handshake succeeded, which confirms the host's address.
    pub(crate) was_reachable: bool,
}

/// A newly opened stream to a peer or origin.
#[derive(Debug)]
pub(crate) struct Connection {
    pub(crate) key: PublicKey,
    pub(crate) role: Role,
    /// Whether the other end is on this machine, a private network or the internet.
    pub(crate) reach: Reach,
    /// The source to which peer records from this stream are attributed.
    pub(crate) source: Source,
    /// The dial attempt, if the peer table chose this peer.
    pub(crate) dial: Option<Dial>,
    /// Whether this host opened the stream.
    pub(crate) is_outbound: bool,
    pub(crate) outbox: Outbox,
    pub(crate) incoming: Streaming<PeerMessage>,
}

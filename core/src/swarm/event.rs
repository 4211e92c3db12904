//! The inputs and outputs of an [`Exchange`](super::Exchange).

use super::message::Message;

/// Identifies one connection to a peer. The driver assigns ids and never reuses them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PeerId(pub u64);

/// A neighbour's role, determined by its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Role {
    /// An ordinary host.
    Peer,
    /// The coordinator, which has the complete blob and pushes pieces without a request.
    Origin,
}

/// An input from the driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A member of this blob's swarm connected.
    Joined {
        /// The new neighbour.
        peer: PeerId,
        /// The neighbour's role.
        role: Role,
    },
    /// A neighbour disconnected.
    Left(PeerId),
    /// A neighbour sent a message.
    Heard {
        /// The sender.
        peer: PeerId,
        /// The message.
        message: Message,
    },
    /// An unverified part of a piece arrived. Store it only if
    /// [`Exchange::expects`](super::Exchange::expects) returns `true` afterwards.
    Part {
        /// The sender.
        from: PeerId,
        /// The piece's index.
        piece: u32,
        /// Whether this is the piece's first part.
        is_first: bool,
    },
    /// A piece is complete, verified against the blob's digest, and stored.
    Arrived {
        /// The sender.
        from: PeerId,
        /// The piece's index.
        piece: u32,
    },
    /// A piece did not match the blob's digest.
    Corrupt {
        /// The sender of the entire piece, which is therefore certainly at fault.
        from: PeerId,
        /// The piece's index.
        piece: u32,
    },
    /// The transport accepted a part of an upload.
    Sent {
        /// The recipient.
        to: PeerId,
        /// The piece's index.
        piece: u32,
    },
    /// A neighbour accuses another of sending corrupt data. The accusation may be false.
    Accused {
        /// The accuser.
        by: PeerId,
        /// The accused.
        peer: PeerId,
    },
    /// The timer fired, once per [`TICK`](super::TICK).
    Tick,
}

/// An action for the driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message to a neighbour.
    Tell {
        /// The recipient.
        peer: PeerId,
        /// The message.
        message: Message,
    },
    /// Send a piece in parts, after the uploads already queued.
    Upload {
        /// The recipient.
        to: PeerId,
        /// The piece's index.
        piece: u32,
    },
    /// Stop uploading a piece.
    Stop {
        /// The recipient.
        to: PeerId,
        /// The piece's index.
        piece: u32,
    },
    /// Close the connection. The exchange has already removed the neighbour.
    Drop {
        /// The neighbour.
        peer: PeerId,
        /// The reason.
        fault: Fault,
    },
    /// Look for more neighbours.
    Seek,
    /// The blob is complete.
    Finished,
}

/// Why a neighbour was disconnected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, thiserror::Error)]
pub enum Fault {
    /// The peer sent data that does not match the blob's digest.
    #[error("the peer sent damaged data for part {piece} of the file")]
    Corrupt {
        /// The piece's index.
        piece: u32,
    },
    /// The peer violated the protocol.
    #[error("the peer sent an invalid message")]
    Nonsense,
    /// The peer sent too many requests or redundant messages.
    #[error("the peer exceeded the message rate limit")]
    Flood,
    /// A transfer made no progress for too long.
    #[error("the transfer stalled")]
    Stalled,
    /// The neighbour limit is reached. The peer is not at fault.
    #[error("the limit of peer connections was reached")]
    Full,
}

impl Fault {
    /// Whether to report the peer to the coordinator and never dial it again.
    #[must_use]
    pub fn is_blamed(self) -> bool {
        match self {
            Self::Corrupt { .. } | Self::Nonsense | Self::Flood => true,
            Self::Stalled | Self::Full => false,
        }
    }
}

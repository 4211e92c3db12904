//! Control messages between neighbours in a swarm.

use super::pieces::Pieces;

/// An untrusted control message. The driver limits its size, and [`Exchange`](super::Exchange)
/// validates its content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// All pieces that the sender holds. Sent first, if it has any to advertise.
    Holds(Pieces),
    /// Up to [`HAVE_MAX`](super::HAVE_MAX) newly held pieces. Also acknowledges their uploads.
    Have(Vec<u32>),
    /// Requests a piece.
    Want {
        /// The piece's index.
        piece: u32,
        /// Marks a fallback request, sent when no peer has offered a missing piece for a while.
        is_stranded: bool,
    },
    /// Cancels the request for a piece.
    Cancel(u32),
    /// Refuses a request, or confirms that no more parts follow a cancellation.
    Refuse(u32),
}

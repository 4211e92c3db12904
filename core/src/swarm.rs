//! Peer-to-peer blob distribution. Hosts exchange pieces, so that the *origin* (the coordinator)
//! sends little more than one copy.
//!
//! [`Exchange`] is one host's sans-IO state machine for one blob. A *neighbour* is a connected
//! member of the swarm, and a *part* is a fragment of a piece that fits into one message.
//! `SWARM.md` has the invariants.
//!
//! ```text
//! Event ──► Exchange::handle(event, now, rng) ──► [Effect]      the driver transfers the bytes
//! ```

mod event;
mod exchange;
mod geometry;
mod message;
mod neighbour;
mod pieces;
mod super_seed;
mod token_bucket;
mod uplink;

pub use self::event::{Effect, Event, Fault, PeerId, Role};
pub use self::exchange::{Exchange, Load};
pub use self::geometry::{
    BLOB_BYTES_MAX, GROUP_BYTES, Geometry, GeometryError, PIECE_BYTES_MAX, PIECE_BYTES_MIN,
    PIECES_MAX,
};
pub use self::message::Message;
pub use self::pieces::{Pieces, PiecesError};
pub use self::uplink::{PathId, Uplink, UploadLimit};
#[doc(hidden)]
pub use self::{
    BACKOFF as REST, BACKOFF_MAX as REST_MAX, FALLBACK_AFTER as PATIENCE, PUSHES_MAX as DEALS_MAX,
};
use crate::base::time::Span;

/// Blobs up to this size are downloaded directly, since pieces would cost more than they save.
pub const WHOLE_BYTES_MAX: u64 = 64 * 1_024;
/// Maximum neighbours per blob.
pub const NEIGHBOURS_MAX: usize = 64;
/// A host with fewer neighbours looks for more.
pub const NEIGHBOURS_MIN: usize = 4;
/// Maximum outstanding requests to one neighbour.
pub const WANTS_MAX: usize = 2;
/// Default limit on a host's concurrent piece uploads.
pub const UPLOADS_MAX: usize = 3;
/// Maximum concurrent uploads to one neighbour, which leaves a slot for another.
pub const UPLOADS_EACH_MAX: usize = 2;
/// Maximum pieces that an origin pushes to one peer concurrently.
pub const PUSHES_MAX: usize = 2;
/// Maximum pieces in one [`Message::Have`].
pub const HAVE_MAX: usize = 1_024;
/// Maximum size of a part, in bytes.
pub const PART_BYTES_MAX: u64 = 64 * 1_024;
/// Minimum size of a part in bytes, except for a piece's last part.
pub const PART_BYTES_MIN: u64 = 4 * 1_024;
/// A peer with more accusations of corrupt data than this loses the origin as its fallback.
pub const ACCUSERS_MAX: usize = 2;
/// Maximum accusations accepted from one neighbour.
pub const ACCUSATIONS_MAX: usize = 2;
/// An origin's budget is one copy plus `1 / SPARE_SHARE` of the blob, to speed up distribution.
pub const SPARE_SHARE: u64 = 16;

/// A transfer without progress for this long has failed.
pub const STALL_MAX: Span = Span::seconds(15);
/// A requested piece that has not started after this time is requested from another neighbour.
pub const QUEUE_MAX: Span = Span::seconds(20);
/// Initial backoff for a neighbour that refused a request or let it time out.
pub const BACKOFF: Span = Span::seconds(10);
/// Maximum backoff for a neighbour.
pub const BACKOFF_MAX: Span = Span::minutes(5);
/// A host with nothing in flight for this long falls back to downloading from the origin.
pub const FALLBACK_AFTER: Span = Span::seconds(3);
/// Minimum interval between searches for more neighbours.
pub const SEEK_EVERY: Span = Span::seconds(10);
/// The interval at which the driver must send [`Event::Tick`] while there are neighbours.
pub const TICK: Span = Span::seconds(1);

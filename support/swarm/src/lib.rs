//! Peer-to-peer blob transfer. This crate does the I/O for the `manyhands_core::swarm` protocol.
//!
//! A blob is split into *pieces*, which are requested and verified individually, and are sent in
//! smaller *parts*. Its *origin* is the coordinator, which seeds it and introduces peers to each
//! other. A *neighbour* is a peer or origin with an open stream for that blob.
//!
//! ```text
//! Swarm ── one task per blob: Exchange (state machine), Blob (on disk), PeerDirectory
//!            │  ▲
//!   effects  ▼  │ events
//!          one bidirectional gRPC stream per neighbour
//! ```
//!
//! A server reads each [`IncomingStream`], starts sharing the requested blob if it has it, and then
//! passes the stream to [`Swarm::admit`].

mod blob;
mod clock;
mod compat;
mod context;
mod dial;
mod directory;
mod event;
#[cfg(fuzzing)]
pub mod fuzzing;
mod incoming;
pub mod internal;
mod outbox;
mod pacer;
mod stats;
mod status;
mod swarm;
mod task;
mod wire;

#[doc(hidden)]
pub use {IncomingStream as Opening, Pacer as Pace, PeerDirectory as Known, PeerStats as Dealing};

pub use self::blob::{Blob, BlobError};
pub use self::context::Settings;
pub use self::directory::PeerDirectory;
pub use self::incoming::IncomingStream;
pub use self::pacer::Pacer;
pub use self::stats::{Flow, PeerStats};
pub use self::status::{Status, UplinkStatus};
pub use self::swarm::{ExchangeStream, FetchError, Swarm};
pub use self::wire::MESSAGE_BYTES_MAX;

//! Peer discovery: hosts find each other, and a coordinator that has moved, without trusting the
//! source of an address.
//!
//! This module does no I/O. The driver feeds records into a host's [`Table`], which decides which
//! peer to dial. A *record* is a peer's signed list of addresses; a *witness* is another host's
//! signature that it reached the peer at one of them. See `PEERS.md` for the invariants.
//!
//! ```text
//! record, source ──► Table::insert_record (within per-source and per-subnet limits)
//!            now ──► Table::next_dial ──► an address that a trusted witness has reached
//!   blob, peer   ──► Table::share     ──► up to eight records of the blob's holders
//! ```
//!
//! The driver verifies all signatures of a [`SignedRecord`] before passing it in.

pub mod address;
pub mod candidates;
mod compat;
pub mod coordinators;
// Not deprecated in tests, where the harness would warn about the module's own tests.
#[cfg_attr(not(test), deprecated(note = "no worker uses it; see `worker::protocol`"))]
#[doc(hidden)]
pub mod gossip;
pub mod holders;
pub mod locator;
pub mod peer_exchange;
pub mod record;
mod sample;
pub mod table;
pub mod tracker;

pub use self::address::{AddressError, PORT_MIN, PeerAddress, Reach, Subnet};
pub use self::candidates::Candidates;
#[doc(hidden)]
pub use self::compat::*;
pub use self::coordinators::{
    CoordinatorAt, CoordinatorRecord, Coordinators, CoordinatorsError, SignedCoordinators,
};
pub use self::holders::Holders;
pub use self::locator::{CoordinatorLocator, DialTarget};
pub use self::peer_exchange::PeerExchange;
pub use self::record::{Record, RecordError, SignedRecord, Visit, Witness};
pub use self::table::{Asker, Dial, Name, Rejection, Source, Table};
pub use self::tracker::{Tracker, Unregistered};
use crate::base::time::Span;

/// Maximum addresses in a record.
pub const ADDRESSES_MAX: usize = 4;
/// Maximum witnesses attached to a record.
pub const WITNESSES_MAX: usize = 8;
/// Maximum lifetime of a record, so that a departed peer is forgotten within a day.
pub const RECORD_LIFE_MAX: Span = Span::hours(24);
/// Maximum age of a valid witness's signature.
pub const VISIT_LIFE_MAX: Span = Span::hours(24);
/// Tolerated clock skew between hosts.
pub const SKEW_MAX: Span = Span::minutes(10);
/// Maximum records in one response.
pub const ANSWER_MAX: usize = 8;
/// Maximum peers that a host queries per round for a newer coordinator record.
pub const ASKED_MAX: usize = 3;

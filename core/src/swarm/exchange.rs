//! The state of one host in one blob's swarm. The child modules handle the events.

mod fetch;
mod handle;
mod membership;
mod receive;
mod serve;
mod tick;

use std::collections::BTreeMap;

use rand_core::Rng;

use super::event::{Effect, Event, Fault, PeerId, Role};
use super::geometry::Geometry;
use super::message::Message;
use super::neighbour::Neighbour;
use super::pieces::Pieces;
use super::super_seed::SuperSeeder;
use super::{UPLOADS_MAX, WANTS_MAX};
use crate::base::time::Timestamp;
use crate::internal::SendMessage;

/// One host's state machine for downloading and uploading one blob. See `SWARM.md`.
#[derive(Debug)]
pub struct Exchange {
    geometry: Geometry,
    held: Pieces,
    /// Missing pieces in flight from at least one neighbour.
    in_flight: Pieces,
    /// Missing pieces in flight from two neighbours.
    duplicated: Pieces,
    neighbours: BTreeMap<PeerId, Neighbour>,
    /// For each piece, the number of unaccused peers that advertise it.
    holders: Vec<u16>,
    uploads_max: usize,
    uploads_enabled: bool,
    /// `Some` only on the origin.
    seeder: Option<SuperSeeder>,
    /// The time since which no piece has been in flight.
    idle_since: Option<Timestamp>,
    /// Whether no peer offers a missing piece, so that the origin is the fallback.
    needs_fallback: bool,
    last_seek_at: Option<Timestamp>,
}

/// The size of an exchange's state, for tests and metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Connected neighbours.
    pub neighbours: usize,
    /// Incoming pieces in flight.
    pub fetches: usize,
    /// Outgoing pieces, queued or being uploaded.
    pub requests: usize,
    /// Outgoing pieces being uploaded.
    pub uploads: usize,
}

/// The context of one event: the time, the random generator and the resulting effects.
struct Cx<'a, R: Rng> {
    now: Timestamp,
    rng: &'a mut R,
    effects: Vec<Effect>,
}

impl<R: Rng> Cx<'_, R> {
    fn send(&mut self, peer: PeerId, message: Message) {
        self.effects.push(SendMessage { peer, message });
    }
}

/// `Err` if a neighbour misbehaved.
type PeerResult = Result<(), Fault>;

impl Exchange {
    /// Creates the exchange of a host that already holds the pieces in `held`.
    #[must_use]
    pub fn peer(geometry: Geometry, held: Pieces) -> Self {
        let pieces = geometry.pieces();
        debug_assert_eq!(held.count(), pieces, "the set does not match the blob's piece count");
        Self {
            geometry,
            held,
            in_flight: Pieces::none(pieces),
            duplicated: Pieces::none(pieces),
            neighbours: BTreeMap::new(),
            holders: vec![0; super::pieces::index(pieces)],
            uploads_max: UPLOADS_MAX,
            uploads_enabled: true,
            seeder: None,
            idle_since: None,
            needs_fallback: false,
            last_seek_at: None,
        }
    }

    /// Creates the exchange of the origin, which holds the complete blob.
    #[must_use]
    pub fn origin(geometry: Geometry) -> Self {
        let seeder = Some(SuperSeeder::new(geometry));
        Self { seeder, ..Self::peer(geometry, Pieces::all(geometry.pieces())) }
    }

    /// Sets how many bytes an origin may send, not counting fallback requests. More than one
    /// copy speeds up distribution if the peers' uplinks are slow.
    pub fn set_budget(&mut self, bytes: u64) {
        if let Some(seeder) = &mut self.seeder {
            seeder.budget_bytes = bytes;
        }
    }

    /// Sets whether requests are served or refused immediately. Running uploads continue.
    pub fn set_uploads_enabled(&mut self, uploads_enabled: bool) {
        self.uploads_enabled = uploads_enabled;
    }

    #[doc(hidden)]
    pub fn set_giving(&mut self, is_enabled: bool) {
        self.set_uploads_enabled(is_enabled);
    }

    /// Sets the limit on concurrent piece uploads.
    pub fn set_uploads_max(&mut self, uploads_max: usize) {
        self.uploads_max = uploads_max;
    }

    /// How the blob is divided into pieces.
    #[must_use]
    pub fn geometry(&self) -> Geometry {
        self.geometry
    }

    /// The pieces that this host holds.
    #[must_use]
    pub fn held(&self) -> &Pieces {
        &self.held
    }

    /// Whether to store a part of this piece from this neighbour.
    #[must_use]
    pub fn expects(&self, from: PeerId, piece: u32) -> bool {
        let has_fetch = |neighbour: &Neighbour| neighbour.fetches.iter().any(|f| f.piece == piece);
        self.neighbours.get(&from).is_some_and(has_fetch)
    }

    /// Whether this host is the blob's origin.
    #[must_use]
    pub fn is_origin(&self) -> bool {
        self.seeder.is_some()
    }

    /// Total size of the uploads that an origin has started; 0 on other hosts.
    #[must_use]
    pub fn origin_bytes(&self) -> u64 {
        self.seeder.as_ref().map_or(0, |seeder| seeder.sent_bytes)
    }

    /// The number of pieces that a neighbour advertises.
    #[must_use]
    pub fn held_by(&self, peer: PeerId) -> u32 {
        self.neighbours.get(&peer).map_or(0, |neighbour| neighbour.advertised.len())
    }

    /// The current size of the exchange's state.
    #[must_use]
    pub fn load(&self) -> Load {
        let mut load = Load { neighbours: self.neighbours.len(), ..Load::default() };
        for neighbour in self.neighbours.values() {
            load.fetches += neighbour.fetches.len();
            load.requests += neighbour.requests.len();
            load.uploads += neighbour.uploads();
        }
        load
    }
}

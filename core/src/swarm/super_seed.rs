//! Super-seeding: the origin pushes each piece once, preferring neighbours that forward well.

use std::collections::BTreeMap;

use rand_core::Rng;

use super::event::{PeerId, Role};
use super::neighbour::Neighbour;
use super::pieces::{Pieces, index};
use super::{Geometry, PUSHES_MAX, SPARE_SHARE};
use crate::base::backoff::below;

/// The origin's seeding progress and upload budget.
#[derive(Debug)]
pub(super) struct SuperSeeder {
    /// Pieces that were never pushed, or whose only holders have left.
    unsent: Pieces,
    /// Pieces pushed at least once.
    pushed: Pieces,
    /// Pieces that exactly one neighbour holds, so they have not been forwarded yet.
    single_holder: Pieces,
    /// Whether the origin has pushed every piece and now advertises them for requests.
    pub(super) has_advertised: bool,
    /// Total size of the uploads started so far.
    pub(super) sent_bytes: u64,
    pub(super) budget_bytes: u64,
}

impl SuperSeeder {
    /// Starts with a budget of slightly more than one copy.
    pub(super) fn new(geometry: Geometry) -> Self {
        let size_bytes = geometry.size_bytes();
        Self {
            unsent: Pieces::all(geometry.pieces()),
            pushed: Pieces::none(geometry.pieces()),
            single_holder: Pieces::none(geometry.pieces()),
            has_advertised: false,
            sent_bytes: 0,
            budget_bytes: size_bytes + size_bytes / SPARE_SHARE,
        }
    }

    pub(super) fn update_holders(&mut self, piece: u32, holders: u16) {
        if holders == 1 {
            self.single_holder.insert(piece);
        } else {
            self.single_holder.remove(piece);
        }
    }

    /// Queues a piece for another push, because no neighbour holds or is receiving it.
    pub(super) fn requeue(&mut self, piece: u32) {
        if self.pushed.contains(piece) {
            self.unsent.insert(piece);
        }
    }

    pub(super) fn has_pushed_all(&self) -> bool {
        self.unsent.is_empty()
    }

    /// Records the start of a piece's upload.
    pub(super) fn record_sent(&mut self, piece: u32, bytes: u64) {
        self.unsent.remove(piece);
        self.pushed.insert(piece);
        self.sent_bytes = self.sent_bytes.saturating_add(bytes);
    }

    pub(super) fn is_within_budget(&self, bytes: u64) -> bool {
        self.sent_bytes.saturating_add(bytes) <= self.budget_bytes
    }

    /// Chooses the next neighbour and piece to push.
    ///
    /// Neighbours are ranked by fewest accusers, fewest pushes in flight, fewest pieces that they
    /// alone hold (they forward well, and little is lost if they leave), then fewest pushes so far.
    /// The rarest piece goes first, with random ties. Advertisements affect only the order, so a
    /// lie cannot keep a piece from being pushed.
    pub(super) fn next(
        &self,
        neighbours: &BTreeMap<PeerId, Neighbour>,
        holders: &[u16],
        rng: &mut impl Rng,
    ) -> Option<(PeerId, u32)> {
        if self.unsent.is_empty() {
            return None;
        }
        let is_eligible = |(_, n): &(&PeerId, &Neighbour)| {
            n.role == Role::Peer
                && n.pushes() < PUSHES_MAX
                && n.has_upload_slot()
                && self.unsent.without([&n.advertised, &n.advertised]).next().is_some()
        };
        let (peer, neighbour) =
            neighbours.iter().filter(is_eligible).min_by_key(|(_, neighbour)| {
                let in_flight = neighbour.pushes();
                let unshared = neighbour.advertised.in_common(&self.single_holder);
                (neighbour.accusers, in_flight, unshared, neighbour.pushed, below(1 << 16, rng))
            })?;
        let candidates = self.unsent.without([&neighbour.advertised, &neighbour.advertised]);
        Some((*peer, rarest(candidates, holders, rng)?))
    }
}

/// Picks uniformly among the pieces with the fewest holders.
pub(super) fn rarest(
    pieces: impl Iterator<Item = u32>,
    holders: &[u16],
    rng: &mut impl Rng,
) -> Option<u32> {
    let mut least = u16::MAX;
    let mut ties = Vec::new();
    for piece in pieces {
        let held_by = holders.get(index(piece)).copied().unwrap_or(u16::MAX);
        if held_by < least {
            least = held_by;
            ties.clear();
        }
        if held_by == least {
            ties.push(piece);
        }
    }
    let drawn = below(ties.len() as u64, rng);
    ties.get(usize::try_from(drawn).unwrap_or(0)).copied()
}

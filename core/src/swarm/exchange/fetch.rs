//! Downloading: chooses the pieces to request, and handles their arrival.

use rand_core::Rng;

use super::{Cx, Effect, Exchange, Fault, Message, Neighbour, PeerId, PeerResult, Role, WANTS_MAX};
use crate::internal::SendMessage;
use crate::swarm::neighbour::{Fetch, Kind};
use crate::swarm::super_seed::rarest;
use crate::swarm::{PART_BYTES_MAX, PUSHES_MAX, Pieces};

impl Exchange {
    pub(super) fn request_from_all(&mut self, cx: &mut Cx<'_, impl Rng>) {
        let peers: Vec<PeerId> = self.neighbours.keys().copied().collect();
        peers.into_iter().for_each(|peer| self.request_from(peer, cx));
    }

    /// Fills the request pipeline of one neighbour.
    pub(super) fn request_from(&mut self, peer: PeerId, cx: &mut Cx<'_, impl Rng>) {
        while let Some(neighbour) = self.neighbours.get(&peer)
            && neighbour.pending_requests() < WANTS_MAX
            && !neighbour.is_backing_off(cx.now)
            && let Some((piece, kind)) = self.choose(neighbour, cx.rng)
        {
            cx.send(peer, Message::Want { piece, is_stranded: kind == Kind::Fallback });
            self.start_fetch(peer, piece, kind, cx);
        }
    }

    /// Chooses the next piece to request from a neighbour, and the kind of request.
    fn choose(&self, neighbour: &Neighbour, rng: &mut impl Rng) -> Option<(u32, Kind)> {
        if neighbour.role == Role::Origin && self.needs_fallback {
            let all = Pieces::all(self.geometry.pieces());
            let missing = all.without([&self.held, &self.in_flight]);
            return Some((rarest(missing, &self.holders, rng)?, Kind::Fallback));
        }
        let candidates = neighbour.advertised.without([&self.held, &self.in_flight]);
        if let Some(piece) = rarest(candidates, &self.holders, rng) {
            return Some((piece, Kind::Requested));
        }
        if self.is_end_game() {
            let pieces =
                self.in_flight.without([&self.duplicated, &self.duplicated]).filter(|piece| {
                    let is_fetching = neighbour.fetches.iter().any(|fetch| fetch.piece == *piece);
                    neighbour.advertised.contains(*piece) && !is_fetching
                });
            return Some((rarest(pieces, &self.holders, rng)?, Kind::Requested));
        }
        None
    }

    /// Whether every missing piece is in flight.
    fn is_end_game(&self) -> bool {
        self.held.len() + self.in_flight.len() == self.geometry.pieces()
    }

    fn start_fetch(&mut self, peer: PeerId, piece: u32, kind: Kind, cx: &mut Cx<'_, impl Rng>) {
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return };
        let has_started = kind == Kind::Pushed;
        neighbour.fetches.push(Fetch { piece, since: cx.now, has_started, kind });
        if neighbour.role == Role::Peer {
            self.needs_fallback = false;
        }
        self.idle_since = None;
        if !self.in_flight.insert(piece) {
            self.duplicated.insert(piece);
        }
    }

    /// Records that one of a piece's transfers has ended without delivering it.
    pub(super) fn release(&mut self, piece: u32) {
        if !self.duplicated.remove(piece) {
            self.in_flight.remove(piece);
        }
    }

    pub(super) fn on_part(
        &mut self,
        from: PeerId,
        piece: u32,
        is_first: bool,
        cx: &mut Cx<'_, impl Rng>,
    ) -> PeerResult {
        if piece >= self.geometry.pieces() {
            return Err(Fault::PROTOCOL_VIOLATION);
        }
        let Some(neighbour) = self.neighbours.get_mut(&from) else { return Ok(()) };
        if let Some(fetch) = neighbour.fetch(piece) {
            fetch.has_started = true;
            fetch.since = cx.now;
            return Ok(());
        }
        let pushed = neighbour.fetches.iter().filter(|fetch| fetch.kind == Kind::Pushed).count();
        let is_push = neighbour.role == Role::Origin && is_first && pushed < PUSHES_MAX;
        if !is_push || self.duplicated.contains(piece) {
            return Self::on_late_message(neighbour, cx);
        }
        if self.held.contains(piece) {
            self.expect_late_parts(from, piece);
            cx.send(from, Message::Cancel(piece));
        } else {
            self.start_fetch(from, piece, Kind::Pushed, cx);
        }
        Ok(())
    }

    /// Accepts a message that crossed a cancellation. Any other unexpected message costs a token.
    pub(super) fn on_late_message(neighbour: &mut Neighbour, cx: &Cx<'_, impl Rng>) -> PeerResult {
        match neighbour.late_parts.checked_sub(1) {
            Some(left) => {
                neighbour.late_parts = left;
                Ok(())
            }
            None => Self::spend_token(neighbour, cx),
        }
    }

    /// Charges a redundant message to the neighbour's token bucket.
    pub(super) fn spend_token(neighbour: &mut Neighbour, cx: &Cx<'_, impl Rng>) -> PeerResult {
        if neighbour.token_bucket.spend(cx.now) { Ok(()) } else { Err(Fault::Flood) }
    }

    /// Announces a verified piece to all neighbours, and cancels any duplicate transfer.
    pub(super) fn on_arrived(&mut self, from: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) {
        if let Some(neighbour) = self.neighbours.get_mut(&from) {
            neighbour.take_fetch(piece);
            neighbour.reset_backoff();
        }
        self.in_flight.remove(piece);
        if !self.held.insert(piece) {
            return;
        }
        let mut duplicate_sender = None;
        if self.duplicated.remove(piece) {
            duplicate_sender = self
                .neighbours
                .iter_mut()
                .find_map(|(peer, neighbour)| neighbour.take_fetch(piece).map(|_| *peer));
        }
        if let Some(sender) = duplicate_sender {
            self.expect_late_parts(sender, piece);
            cx.send(sender, Message::Cancel(piece));
        }
        for peer in self.neighbours.keys() {
            cx.effects.push(SendMessage { peer: *peer, message: Message::Have(vec![piece]) });
        }
        if self.held.is_full() {
            cx.effects.push(Effect::Finished);
            return;
        }
        self.request_from(from, cx);
        if let Some(sender) = duplicate_sender {
            self.request_from(sender, cx);
        }
    }

    pub(super) fn cancel(&mut self, peer: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) {
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return };
        if neighbour.take_fetch(piece).is_some() {
            self.release(piece);
            self.expect_late_parts(peer, piece);
            cx.send(peer, Message::Cancel(piece));
        }
    }

    /// Allows for the parts of a cancelled piece that are still in transit.
    fn expect_late_parts(&mut self, peer: PeerId, piece: u32) {
        let parts = self.late_messages_max(piece);
        if let Some(neighbour) = self.neighbours.get_mut(&peer) {
            neighbour.late_parts = neighbour.late_parts.saturating_add(parts);
        }
    }

    /// Maximum messages that can follow a cancellation: the parts of the piece's encoding, which is
    /// slightly longer than the piece, and the final `Refuse`.
    fn late_messages_max(&self, piece: u32) -> u64 {
        self.geometry.bytes_of(piece).div_ceil(PART_BYTES_MAX) + 2
    }
}

//! Validates and handles messages from neighbours, which are untrusted.

use rand_core::Rng;

use super::{Cx, Effect, Exchange, Fault, Message, Neighbour, PeerId, PeerResult, Role, WANTS_MAX};
use crate::swarm::neighbour::{Fetch, Kind, Request};
use crate::swarm::{ACCUSERS_MAX, HAVE_MAX, Pieces};

impl Exchange {
    pub(super) fn on_message(
        &mut self,
        peer: PeerId,
        message: Message,
        cx: &mut Cx<'_, impl Rng>,
    ) -> PeerResult {
        if !self.neighbours.contains_key(&peer) {
            return Ok(());
        }
        match message {
            Message::Holds(pieces) => self.on_holds(peer, &pieces, cx),
            Message::Have(pieces) => self.on_have(peer, &pieces, cx),
            Message::Want { piece, is_stranded: is_fallback } => {
                let kind = if is_fallback { Kind::Fallback } else { Kind::Requested };
                self.on_want(peer, piece, kind, cx)
            }
            Message::Cancel(piece) => self.on_cancel(peer, piece, cx),
            Message::Refuse(piece) => self.on_refuse(peer, piece, cx),
        }
    }

    fn on_holds(&mut self, peer: PeerId, pieces: &Pieces, cx: &mut Cx<'_, impl Rng>) -> PeerResult {
        if pieces.count() != self.geometry.pieces() {
            return Err(Fault::PROTOCOL_VIOLATION);
        }
        self.charge_redundant(peer, cx)?;
        for piece in pieces.iter() {
            self.on_piece_advertised(peer, piece, cx);
        }
        self.request_from(peer, cx);
        self.serve(cx);
        Ok(())
    }

    fn on_have(&mut self, peer: PeerId, pieces: &[u32], cx: &mut Cx<'_, impl Rng>) -> PeerResult {
        let is_valid = |piece: &u32| *piece < self.geometry.pieces();
        if pieces.len() > HAVE_MAX || !pieces.iter().all(is_valid) {
            return Err(Fault::PROTOCOL_VIOLATION);
        }
        let mut is_new = false;
        for piece in pieces {
            is_new |= self.on_piece_advertised(peer, *piece, cx);
        }
        if !is_new {
            self.charge_redundant(peer, cx)?;
        }
        self.request_from(peer, cx);
        self.serve(cx);
        Ok(())
    }

    /// Records that a neighbour holds a piece, and ends any upload of it to that neighbour. Returns
    /// `false` if this was already known.
    fn on_piece_advertised(&mut self, peer: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) -> bool {
        let is_new = self.record_advertisement(peer, piece);
        let request =
            self.neighbours.get_mut(&peer).and_then(|neighbour| neighbour.take_request(piece));
        if request.is_some_and(|request| request.sending_since.is_some()) {
            // The neighbour may have received the piece from another host.
            cx.effects.push(Effect::Stop { to: peer, piece });
        }
        if is_new && self.in_flight.contains(piece) {
            self.cancel_origin_request(peer, piece, cx);
        }
        is_new
    }

    /// Cancels an unstarted request to the origin once a peer advertises the piece.
    fn cancel_origin_request(&mut self, peer: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) {
        let is_origin = |n: &Neighbour| n.role == Role::Origin;
        if self.neighbours.get(&peer).is_none_or(is_origin) {
            return;
        }
        let has_unstarted_fetch = |n: &Neighbour| {
            let is_waiting = |f: &Fetch| f.piece == piece && !f.has_started;
            is_origin(n) && n.fetches.iter().any(is_waiting)
        };
        let origin = self.neighbours.iter().find(|(_, neighbour)| has_unstarted_fetch(neighbour));
        if let Some(origin) = origin.map(|(origin, _)| *origin) {
            self.cancel(origin, piece, cx);
        }
    }

    fn on_want(
        &mut self,
        peer: PeerId,
        piece: u32,
        kind: Kind,
        cx: &mut Cx<'_, impl Rng>,
    ) -> PeerResult {
        if !self.held.contains(piece) {
            return Err(Fault::PROTOCOL_VIOLATION);
        }
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return Ok(()) };
        let is_requested = neighbour.requests.iter().any(|request| request.piece == piece);
        if is_requested || neighbour.advertised.contains(piece) {
            return self.charge_redundant(peer, cx);
        }
        if neighbour.requests.len() - neighbour.pushes() >= WANTS_MAX {
            return Err(Fault::Flood);
        }
        // Other hosts have dropped this peer, so it would get the entire blob from the origin.
        let is_distrusted = neighbour.accusers > ACCUSERS_MAX;
        let kind = if is_distrusted { Kind::Requested } else { kind };
        neighbour.requests.push(Request { piece, kind, sending_since: None });
        let has_advertised = self.seeder.as_ref().is_none_or(|seeder| seeder.has_advertised);
        if !has_advertised && kind == Kind::Requested {
            self.charge_redundant(peer, cx)?;
            self.refuse(peer, piece, cx);
        }
        self.serve(cx);
        Ok(())
    }

    fn on_cancel(&mut self, peer: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) -> PeerResult {
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return Ok(()) };
        let request = neighbour.take_request(piece);
        self.charge_redundant(peer, cx)?;
        if let Some(request) = request {
            if request.sending_since.is_some() {
                cx.effects.push(Effect::Stop { to: peer, piece });
                // Otherwise a receiver that mistook the first part for a push would wait for the
                // rest.
                cx.send(peer, Message::Refuse(piece));
                self.reseed_if_lost(piece);
            }
            self.serve(cx);
        }
        Ok(())
    }

    fn on_refuse(&mut self, peer: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) -> PeerResult {
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return Ok(()) };
        let Some(fetch) = neighbour.take_fetch(piece) else {
            return Self::on_late_message(neighbour, cx);
        };
        let result = Self::spend_token(neighbour, cx);
        match fetch.kind {
            Kind::Pushed => {}
            // The origin's budget is spent. It still serves fallback requests.
            Kind::Requested if neighbour.role == Role::Origin => {
                neighbour.advertised = Pieces::none(self.geometry.pieces());
            }
            Kind::Requested | Kind::Fallback => neighbour.back_off(cx.now),
        }
        self.release(piece);
        self.request_from_all(cx);
        result
    }

    fn charge_redundant(&mut self, peer: PeerId, cx: &Cx<'_, impl Rng>) -> PeerResult {
        self.neighbours.get_mut(&peer).map_or(Ok(()), |n| Self::spend_token(n, cx))
    }
}

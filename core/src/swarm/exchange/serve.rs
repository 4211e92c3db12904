//! Uploading: chooses the neighbour and piece to serve next.

use rand_core::Rng;

use super::{Cx, Effect, Exchange, Message, Neighbour, PeerId};
use crate::base::backoff::below;
use crate::base::time::Timestamp;
use crate::internal::SendMessage;
use crate::swarm::neighbour::{Kind, Request};

impl Exchange {
    /// Starts uploads until all upload slots are taken or no request is queued.
    pub(super) fn serve(&mut self, cx: &mut Cx<'_, impl Rng>) {
        if !self.uploads_enabled {
            return self.refuse_all(cx);
        }
        let in_flight: usize = self.neighbours.values().map(Neighbour::uploads).sum();
        for _slot in in_flight..self.uploads_max {
            if !self.push_next(cx) && !self.serve_next(cx) {
                break;
            }
        }
        self.advertise_when_seeded(cx);
    }

    /// On the origin, pushes the next unsent piece. Returns whether an upload started.
    fn push_next(&mut self, cx: &mut Cx<'_, impl Rng>) -> bool {
        let Some(seeder) = &mut self.seeder else { return false };
        let Some((to, piece)) = seeder.next(&self.neighbours, &self.holders, cx.rng) else {
            return false;
        };
        seeder.record_sent(piece, self.geometry.bytes_of(piece));
        let Some(neighbour) = self.neighbours.get_mut(&to) else { return false };
        neighbour.pushed += 1;
        // The push also satisfies any request for this piece.
        neighbour.take_request(piece);
        let sending_since = Some(cx.now);
        neighbour.requests.push(Request { piece, kind: Kind::Pushed, sending_since });
        cx.effects.push(Effect::Upload { to, piece });
        true
    }

    /// Serves a queued request. Prefers the neighbour with the fewest running uploads, then the one
    /// with the fewest pieces, so that the slowest catches up.
    fn serve_next(&mut self, cx: &mut Cx<'_, impl Rng>) -> bool {
        while let Some((to, piece, kind)) = self.next_in_queue(Neighbour::has_upload_slot, cx.rng) {
            let bytes = self.geometry.bytes_of(piece);
            if let Some(seeder) = &mut self.seeder {
                if kind == Kind::Requested && !seeder.is_within_budget(bytes) {
                    self.refuse(to, piece, cx);
                    continue;
                }
                seeder.record_sent(piece, bytes);
            }
            let Some(neighbour) = self.neighbours.get_mut(&to) else { return false };
            let request = neighbour.requests.iter_mut().find(|request| request.piece == piece);
            if let Some(request) = request {
                request.sending_since = Some(cx.now);
            }
            cx.effects.push(Effect::Upload { to, piece });
            return true;
        }
        false
    }

    /// Refuses all queued requests, so that neighbours need not wait for a timeout.
    fn refuse_all(&mut self, cx: &mut Cx<'_, impl Rng>) {
        while let Some((to, piece, _)) = self.next_in_queue(|_| true, cx.rng) {
            self.refuse(to, piece, cx);
        }
    }

    fn next_in_queue(
        &self,
        is_eligible: impl Fn(&Neighbour) -> bool,
        rng: &mut impl Rng,
    ) -> Option<(PeerId, u32, Kind)> {
        let neighbours = self.neighbours.iter().filter(|(_, neighbour)| is_eligible(neighbour));
        let waiting = neighbours.filter_map(|(peer, neighbour)| {
            let request = neighbour.requests.iter().find(|r| r.sending_since.is_none())?;
            Some((peer, neighbour, request))
        });
        let (peer, _, request) = waiting.min_by_key(|(_, neighbour, _)| {
            (neighbour.uploads(), neighbour.advertised.len(), below(1 << 16, rng))
        })?;
        Some((*peer, request.piece, request.kind))
    }

    pub(super) fn refuse(&mut self, to: PeerId, piece: u32, cx: &mut Cx<'_, impl Rng>) {
        if let Some(neighbour) = self.neighbours.get_mut(&to) {
            neighbour.take_request(piece);
        }
        cx.send(to, Message::Refuse(piece));
    }

    /// After pushing every piece, the origin advertises them and accepts requests.
    fn advertise_when_seeded(&mut self, cx: &mut Cx<'_, impl Rng>) {
        let Some(seeder) = &mut self.seeder else { return };
        if seeder.has_advertised || !seeder.has_pushed_all() {
            return;
        }
        seeder.has_advertised = true;
        for peer in self.neighbours.keys() {
            let message = Message::Holds(self.held.clone());
            cx.effects.push(SendMessage { peer: *peer, message });
        }
    }

    /// Records upload progress, which resets the stall timer.
    pub(super) fn on_sent(&mut self, to: PeerId, piece: u32, now: Timestamp) {
        let Some(neighbour) = self.neighbours.get_mut(&to) else { return };
        let mut requests = neighbour.requests.iter_mut();
        let request = requests.find(|request| request.piece == piece);
        if let Some(since) = request.and_then(|request| request.sending_since.as_mut()) {
            *since = now;
        }
    }
}

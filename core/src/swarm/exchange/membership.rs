//! Adds and removes neighbours, and counts the holders of each piece.

use rand_core::Rng;

use super::{Cx, Effect, Exchange, Fault, Message, Neighbour, PeerId, PeerResult, Role};
use crate::swarm::pieces::index;
use crate::swarm::{ACCUSATIONS_MAX, NEIGHBOURS_MAX};

impl Exchange {
    pub(super) fn join(&mut self, peer: PeerId, role: Role, cx: &mut Cx<'_, impl Rng>) {
        if self.neighbours.contains_key(&peer) {
            return;
        }
        if self.neighbours.len() >= NEIGHBOURS_MAX {
            let evicted = self.evictable_neighbour().unwrap_or(peer);
            cx.effects.push(Effect::Drop { peer: evicted, fault: Fault::Full });
            self.remove_neighbour(evicted, cx);
            if evicted == peer {
                return;
            }
        }
        self.neighbours.insert(peer, Neighbour::new(role, self.geometry.pieces(), cx.now));
        let has_advertised = self.seeder.as_ref().is_none_or(|seeder| seeder.has_advertised);
        if has_advertised && !self.held.is_empty() {
            cx.send(peer, Message::Holds(self.held.clone()));
        }
        self.serve(cx);
    }

    /// If this host has the complete blob, returns a peer that also has it and so is not needed.
    fn evictable_neighbour(&self) -> Option<PeerId> {
        let is_complete = |n: &Neighbour| n.role == Role::Peer && n.advertised.is_full();
        let complete = self.neighbours.iter().find(|(_, neighbour)| is_complete(neighbour));
        complete.filter(|_| self.held.is_full()).map(|(peer, _)| *peer)
    }

    /// Removes a neighbour, and reschedules its transfers.
    pub(super) fn remove_neighbour(&mut self, peer: PeerId, cx: &mut Cx<'_, impl Rng>) {
        let Some(neighbour) = self.neighbours.remove(&peer) else { return };
        for fetch in &neighbour.fetches {
            self.release(fetch.piece);
        }
        if neighbour.role == Role::Peer && neighbour.accusers == 0 {
            neighbour.advertised.iter().for_each(|piece| self.adjust_holders(piece, false));
        }
        for request in neighbour.requests.iter().filter(|r| r.sending_since.is_some()) {
            self.reseed_if_lost(request.piece);
        }
        self.request_from_all(cx);
        self.serve(cx);
    }

    /// Disconnects a neighbour if `result` is a fault.
    pub(super) fn enforce(&mut self, peer: PeerId, result: PeerResult, cx: &mut Cx<'_, impl Rng>) {
        if let Err(fault) = result
            && self.neighbours.contains_key(&peer)
        {
            cx.effects.push(Effect::Drop { peer, fault });
            self.remove_neighbour(peer, cx);
        }
    }

    /// Handles an accusation on the origin. An accusation may be false, so the accused peer stays
    /// connected, and each peer may make only a few. Pieces that only the accused peer holds are
    /// pushed again, and that peer is served last.
    pub(super) fn accuse(&mut self, by: PeerId, peer: PeerId, cx: &mut Cx<'_, impl Rng>) {
        if self.seeder.is_none() || by == peer || !self.neighbours.contains_key(&peer) {
            return;
        }
        let Some(accuser) = self.neighbours.get_mut(&by) else { return };
        if accuser.accused.contains(&peer) || accuser.accused.len() >= ACCUSATIONS_MAX {
            return;
        }
        accuser.accused.push(peer);
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return };
        neighbour.accusers += 1;
        if neighbour.accusers == 1 {
            // The accused peer's advertised pieces no longer count as held.
            let claimed = neighbour.advertised.clone();
            claimed.iter().for_each(|piece| self.adjust_holders(piece, false));
        }
        self.serve(cx);
    }

    /// Records a neighbour's advertisement. Returns `false` if it was already known.
    pub(super) fn record_advertisement(&mut self, peer: PeerId, piece: u32) -> bool {
        let Some(neighbour) = self.neighbours.get_mut(&peer) else { return false };
        let is_new = neighbour.advertised.insert(piece);
        if is_new && neighbour.role == Role::Peer && neighbour.accusers == 0 {
            self.adjust_holders(piece, true);
        }
        is_new
    }

    fn adjust_holders(&mut self, piece: u32, is_increment: bool) {
        let Some(holders) = self.holders.get_mut(index(piece)) else { return };
        *holders = if is_increment { holders.saturating_add(1) } else { holders.saturating_sub(1) };
        if let Some(seeder) = &mut self.seeder {
            seeder.update_holders(piece, *holders);
        }
        self.reseed_if_lost(piece);
    }

    /// On the origin, queues a piece for another push if no neighbour holds or is receiving it.
    pub(super) fn reseed_if_lost(&mut self, piece: u32) {
        let is_held = self.holders.get(index(piece)).is_some_and(|holders| *holders > 0);
        let Some(seeder) = self.seeder.as_mut().filter(|_| !is_held) else { return };
        let mut requests = self.neighbours.values().flat_map(|neighbour| &neighbour.requests);
        if !requests.any(|request| request.piece == piece && request.sending_since.is_some()) {
            seeder.requeue(piece);
        }
    }
}

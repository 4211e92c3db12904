//! Timer handling: stalled transfers, overdue requests and the fallback to the origin.

use rand_core::Rng;

use super::{Cx, Effect, Exchange, Fault, Neighbour, PeerId};
use crate::base::time::Timestamp;
use crate::swarm::neighbour::Fetch;
use crate::swarm::{FALLBACK_AFTER, NEIGHBOURS_MIN, QUEUE_MAX, SEEK_EVERY, STALL_MAX};

impl Exchange {
    pub(super) fn tick(&mut self, cx: &mut Cx<'_, impl Rng>) {
        self.drop_stalled(cx);
        self.cancel_overdue(cx);
        self.request_from_all(cx);
        self.fall_back_if_idle(cx);
        self.seek(cx);
        self.serve(cx);
    }

    fn drop_stalled(&mut self, cx: &mut Cx<'_, impl Rng>) {
        let now = cx.now;
        let has_stalled = |neighbour: &Neighbour| {
            let is_old = |since: Timestamp| now.since(since) >= STALL_MAX;
            neighbour.fetches.iter().any(|fetch| fetch.has_started && is_old(fetch.since))
                || neighbour.requests.iter().filter_map(|r| r.sending_since).any(is_old)
        };
        for peer in self.find_neighbours(has_stalled) {
            self.enforce(peer, Err(Fault::Stalled), cx);
        }
    }

    /// Cancels requests that have not started in time, so that other neighbours can serve them.
    fn cancel_overdue(&mut self, cx: &mut Cx<'_, impl Rng>) {
        let now = cx.now;
        let is_late = |fetch: &Fetch| !fetch.has_started && now.since(fetch.since) >= QUEUE_MAX;
        for peer in self.find_neighbours(|n| n.fetches.iter().any(is_late)) {
            let Some(neighbour) = self.neighbours.get_mut(&peer) else { continue };
            neighbour.back_off(now);
            let late: Vec<u32> =
                neighbour.fetches.iter().filter(|f| is_late(f)).map(|f| f.piece).collect();
            late.into_iter().for_each(|piece| self.cancel(peer, piece, cx));
        }
    }

    /// Falls back to the origin if nothing has been in flight for [`FALLBACK_AFTER`].
    fn fall_back_if_idle(&mut self, cx: &mut Cx<'_, impl Rng>) {
        if self.held.is_full() || !self.in_flight.is_empty() {
            return;
        }
        let since = *self.idle_since.get_or_insert(cx.now);
        if cx.now.since(since) >= FALLBACK_AFTER {
            self.needs_fallback = true;
            self.request_from_all(cx);
        }
    }

    fn seek(&mut self, cx: &mut Cx<'_, impl Rng>) {
        let needs_peers = self.neighbours.len() < NEIGHBOURS_MIN || self.needs_fallback;
        let is_due = |at: Timestamp| cx.now.since(at) >= SEEK_EVERY;
        if needs_peers && !self.held.is_full() && self.last_seek_at.is_none_or(is_due) {
            self.last_seek_at = Some(cx.now);
            cx.effects.push(Effect::FIND_PEERS);
        }
    }

    fn find_neighbours(&self, predicate: impl Fn(&Neighbour) -> bool) -> Vec<PeerId> {
        self.neighbours.iter().filter(|(_, n)| predicate(n)).map(|(peer, _)| *peer).collect()
    }
}

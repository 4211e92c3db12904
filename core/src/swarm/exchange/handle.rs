//! What happened, and who sees to it.

use rand_core::Rng;

use super::{Cx, Effect, Event, Exchange, Fault};
use crate::base::time::Timestamp;

impl Exchange {
    /// Takes note of an event, and says what to do about it.
    ///
    /// Events about neighbours that were dropped are ignored: they were under way.
    pub fn handle(&mut self, event: Event, now: Timestamp, rng: &mut impl Rng) -> Vec<Effect> {
        let mut cx = Cx { now, rng, effects: Vec::new() };
        match event {
            Event::Joined { peer, role } => self.join(peer, role, &mut cx),
            Event::Left(peer) => self.forget(peer, &mut cx),
            Event::Heard { peer, message } => {
                let judged = self.hear(peer, message, &mut cx);
                self.judge(peer, judged, &mut cx);
            }
            Event::Part { from, piece, is_first } => {
                let judged = self.part(from, piece, is_first, &mut cx);
                self.judge(from, judged, &mut cx);
            }
            Event::Arrived { from, piece } => self.arrived(from, piece, &mut cx),
            Event::Corrupt { from, piece } => {
                self.judge(from, Err(Fault::Corrupt { piece }), &mut cx);
            }
            Event::Sent { to, piece } => self.sent(to, piece, now),
            Event::Accused { by, peer } => self.accuse(by, peer, &mut cx),
            Event::Tick => self.tick(&mut cx),
        }
        cx.effects
    }
}

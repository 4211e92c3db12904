//! Dispatches events to their handlers.

use rand_core::Rng;

use super::{Cx, Effect, Event, Exchange, Fault};
use crate::base::time::Timestamp;
use crate::internal::MessageReceived;

impl Exchange {
    /// Applies an event, and returns the effects for the driver to perform.
    ///
    /// Events about dropped neighbours are ignored, since they may have been queued earlier.
    pub fn handle(&mut self, event: Event, now: Timestamp, rng: &mut impl Rng) -> Vec<Effect> {
        let mut cx = Cx { now, rng, effects: Vec::new() };
        match event {
            Event::Joined { peer, role } => self.join(peer, role, &mut cx),
            Event::Left(peer) => self.remove_neighbour(peer, &mut cx),
            MessageReceived { peer, message } => {
                let result = self.on_message(peer, message, &mut cx);
                self.enforce(peer, result, &mut cx);
            }
            Event::Part { from, piece, is_first } => {
                let result = self.on_part(from, piece, is_first, &mut cx);
                self.enforce(from, result, &mut cx);
            }
            Event::Arrived { from, piece } => self.on_arrived(from, piece, &mut cx),
            Event::Corrupt { from, piece } => {
                self.enforce(from, Err(Fault::Corrupt { piece }), &mut cx);
            }
            Event::Sent { to, piece } => self.on_sent(to, piece, now),
            Event::Accused { by, peer } => self.accuse(by, peer, &mut cx),
            Event::Tick => self.tick(&mut cx),
        }
        cx.effects
    }
}

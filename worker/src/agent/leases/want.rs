//! Asking for more leases.

use manyhands_core::base::time::Span;
use manyhands_core::worker::fetch::{self, Situation};
use manyhands_core::worker::governor::Decision;
use manyhands_proto::v1;
use manyhands_proto::v1::worker_message::Message;

use crate::agent::Turn;

impl Turn<'_> {
    /// Asks for more leases for so many slots, when that is worth a message.
    pub(in crate::agent) fn send_want(&mut self, slots: u32) {
        // Other projects have the machine: what was wished for would only wait here.
        let has_no_slot = slots == 0 && !self.is_alone;
        let ending = self.machine.draining.is_some()
            || !self.machine.governing.decision.fetches
            || has_no_slot
            || self.project.reported_spool_error;
        let wanted = if ending { 0 } else { self.leases_wanted(slots) };
        // A wish stands until it is granted. Wishing for a few more each time that a run ends would
        // be a message for each unit; twice as many is one for each refill.
        let grows = wanted > 0 && wanted >= self.project.wished.saturating_mul(2);
        let ends = ending && self.project.wished > 0;
        let outlook = self.machine.governing.outlook;
        let is_news = self.project.wished > 0 && outlook.is_news_after(&self.project.told_outlook);
        // Whether it computes at all decides what others do with what it holds. Before the first look at the machine nobody knows.
        let known = (self.machine.governing.decision != Decision::NOTHING).then_some(slots);
        let is_at_rest = |slots: u32| slots == 0;
        let begins_or_rests =
            known.is_some() && known.map(is_at_rest) != self.project.told_slots.map(is_at_rest);
        let wished = if grows || ends { wanted } else { self.project.wished };
        let want = v1::Want { leases: wished, outlook: Some(outlook.into()), slots: known };
        let is_worth_it = grows || ends || is_news || begins_or_rests;
        if is_worth_it && self.can_say() && self.say(Message::Want(want)) {
            (self.project.wished, self.project.told_outlook) = (wished, outlook);
            self.project.told_slots = known;
        }
    }

    fn leases_wanted(&self, slots: u32) -> u32 {
        let situation = Situation {
            slots: slots as usize,
            // Reports under way count too: a Hello must be able to name them all.
            held: self.project.board.len(),
            run_time: self.project.run_time,
            // No more than what is kept in store covers anyway.
            round_trip: Span::ZERO,
            outlook: self.machine.governing.outlook,
        };
        let most = u32::try_from(self.project.batch_max).unwrap_or(u32::MAX);
        u32::from(fetch::wanted(&situation)).min(most)
    }
}

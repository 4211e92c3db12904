//! What hosts have learned of when they are there. Beside the hosts, because few runs have any that say so.

use std::collections::BTreeMap;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::worker::availability::Availability;

use crate::hours::{Calendar, Presence};

/// What each host that says so has learned, by its place.
#[derive(Debug, Default)]
pub struct Habits(BTreeMap<u32, Availability>);

impl Habits {
    /// The host at a place has lived by this calendar since the beginning, and its worker has learned from that.
    pub fn learn(&mut self, place: u32, mut calendar: Calendar, until: Timestamp) {
        let mut known = Availability::default();
        let mut at = Timestamp(0);
        while at < until {
            let (presence, next_at) = calendar.at(at);
            let span = next_at.min(until).since(at);
            match presence {
                Presence::Off => known = Availability::recall(&known.numbers(), span),
                Presence::Used => known.note(span, false),
                Presence::Free => known.note(span, true),
            }
            at = next_at;
        }
        self.0.insert(place, known);
    }

    /// The machine of a host that says when it is there was switched on, after it was `away`.
    pub(super) fn begin(&mut self, place: u32, away: Span) {
        let known = self.0.remove(&place).unwrap_or_default();
        self.0.insert(place, Availability::recall(&known.numbers(), away));
    }

    /// The machine was on for so long, and free or in use.
    pub(super) fn note(&mut self, place: u32, span: Span, is_free: bool) {
        if let Some(known) = self.0.get_mut(&place) {
            known.note(span, is_free);
        }
    }

    /// What a host expects of itself.
    pub(super) fn outlook(&self, place: u32) -> AvailabilityForecast {
        self.0.get(&place).map_or(AvailabilityForecast::ALWAYS, Availability::outlook)
    }
}

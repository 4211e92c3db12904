//! The hosts' models of their own availability, stored outside `Host` as few scenarios use them.

use std::collections::BTreeMap;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::worker::availability::Availability;

use crate::calendar::{Calendar, Presence};

/// The availability model of each host that sends forecasts, by host index.
#[derive(Debug, Default)]
pub struct Forecasts(BTreeMap<u32, Availability>);

impl Forecasts {
    /// Trains a host's model on its calendar, from time zero to `until`.
    pub fn learn(&mut self, host: u32, mut calendar: Calendar, until: Timestamp) {
        let mut model = Availability::default();
        let mut at = Timestamp(0);
        while at < until {
            let (presence, next_at) = calendar.at(at);
            let span = next_at.min(until).since(at);
            match presence {
                Presence::Off => model = Availability::recall(&model.numbers(), span),
                Presence::Used => model.note(span, false),
                Presence::Free => model.note(span, true),
            }
            at = next_at;
        }
        self.0.insert(host, model);
    }

    /// Updates a host's model after its machine was switched off for `off_for`.
    pub(super) fn on_power_on(&mut self, host: u32, off_for: Span) {
        let model = self.0.remove(&host).unwrap_or_default();
        self.0.insert(host, Availability::recall(&model.numbers(), off_for));
    }

    /// Records that the machine was on for `span`, either idle or in use.
    pub(super) fn record(&mut self, host: u32, span: Span, is_free: bool) {
        if let Some(model) = self.0.get_mut(&host) {
            model.note(span, is_free);
        }
    }

    /// The host's current forecast. A host without a model claims to be always available.
    pub(super) fn forecast(&self, host: u32) -> AvailabilityForecast {
        self.0.get(&host).map_or(AvailabilityForecast::ALWAYS, Availability::forecast)
    }
}

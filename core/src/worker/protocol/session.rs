//! The state of one stream to the coordinator: its settings, the renewals that are due, and the
//! open request for leases.

use std::collections::VecDeque;

use super::event::Conditions;
use super::message::{Want, Welcome};
use crate::base::id::ReplicaId;
use crate::base::limits::BATCH_MAX;
use crate::base::time::{Span, Timestamp};
use crate::host::availability::AvailabilityForecast;

/// The shortest interval between heartbeats, regardless of what the coordinator requests.
const HEARTBEAT_MIN: Span = Span::seconds(1);

#[derive(Debug)]
pub(super) struct Session {
    pub(super) settings: Welcome,
    pub(super) heartbeat_at: Timestamp,
    /// Leases to renew with the next messages.
    pub(super) renewals: VecDeque<ReplicaId>,
    /// The last lease request, minus the leases that have arrived since.
    requested: Want,
}

impl Session {
    pub(super) fn new(welcome: Welcome, now: Timestamp) -> Self {
        let heartbeat = welcome.heartbeat.max(HEARTBEAT_MIN);
        let batch_max = welcome.batch_max.clamp(1, BATCH_MAX);
        Self {
            settings: Welcome { heartbeat, batch_max, ..welcome },
            heartbeat_at: now.plus(heartbeat),
            renewals: VecDeque::new(),
            requested: Want { leases: 0, outlook: AvailabilityForecast::ALWAYS, slots: None },
        }
    }

    /// Whether a heartbeat is due. If so, the next interval starts.
    pub(super) fn take_heartbeat(&mut self, now: Timestamp) -> bool {
        let is_due = now >= self.heartbeat_at;
        if is_due {
            self.heartbeat_at = now.plus(self.settings.heartbeat);
        }
        is_due
    }

    pub(super) fn on_granted(&mut self, leases: usize) {
        // Audits arrive without a request, so more may come than were requested.
        let leases = u32::try_from(leases).unwrap_or(u32::MAX);
        self.requested.leases = self.requested.leases.saturating_sub(leases);
    }

    /// Makes the next call of [`next_request`](Self::next_request) repeat the request.
    pub(super) fn repeat_request(&mut self) {
        self.requested.slots = None;
    }

    /// A new request for `wanted` leases, if it differs enough from the open one to be worth a
    /// message.
    pub(super) fn next_request(&mut self, conditions: &Conditions, wanted: u16) -> Option<Want> {
        let Conditions { slots, requests_leases, outlook: availability, .. } = *conditions;
        let previous = self.requested;
        let batch_max = u32::try_from(self.settings.batch_max).unwrap_or(u32::MAX);
        let needed = u32::from(wanted).min(batch_max);
        // Avoid a message per finished unit: send a new request only once it has doubled in size.
        let has_grown = needed > 0 && needed >= previous.leases.saturating_mul(2);
        let is_withdrawn = !requests_leases && previous.leases > 0;
        let has_new_forecast =
            previous.leases > 0 && availability.differs_from(&previous.availability());
        let is_paused = |slots: Option<u32>| slots.map(|slots| slots == 0);
        let pauses_or_resumes = slots.is_some() && is_paused(slots) != is_paused(previous.slots);
        (has_grown || is_withdrawn || has_new_forecast || pauses_or_resumes).then(|| {
            let leases = if has_grown || is_withdrawn { needed } else { previous.leases };
            self.requested = Want { leases, outlook: availability, slots };
            self.requested
        })
    }
}

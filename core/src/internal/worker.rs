//! Accessors for the worker's state machines.

use crate::base::time::Span;
use crate::host::availability::AvailabilityForecast;
use crate::swarm::Fault;
use crate::worker::governor::tally::Exchanged;
use crate::worker::protocol::{Conditions, Want, Welcome};

impl Conditions {
    pub(crate) fn availability(&self) -> AvailabilityForecast {
        self.outlook
    }
}

impl Want {
    pub(crate) fn availability(&self) -> AvailabilityForecast {
        self.outlook
    }

    /// Replaces the availability forecast.
    pub fn set_availability(&mut self, value: AvailabilityForecast) {
        self.outlook = value;
    }
}

impl AvailabilityForecast {
    pub(crate) fn median_session(&self) -> Option<Span> {
        self.stretch
    }
}

impl Welcome {
    pub(crate) fn accepts_returns(&self) -> bool {
        self.takes_back
    }
}

impl Exchanged {
    /// Bytes uploaded.
    pub const fn sent_bytes(&self) -> u64 {
        self.given_bytes
    }

    /// Bytes downloaded.
    pub const fn received_bytes(&self) -> u64 {
        self.taken_bytes
    }
}

impl Fault {
    /// Whether the fault warrants reporting and banning the peer.
    pub fn deserves_ban(self) -> bool {
        self.is_blamed()
    }
}

//! Accessors for the worker's state machines.

use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::time::Span;
use crate::host::availability::AvailabilityForecast;
use crate::swarm::Fault;
use crate::worker::governor::tally::Exchanged;
use crate::worker::protocol::{Conditions, JobDescription, Want, Welcome};

impl Conditions {
    pub(crate) fn availability(&self) -> AvailabilityForecast {
        self.outlook
    }
}

impl JobDescription {
    /// Describes a job without a submitter, for a driver that checks no signatures.
    #[must_use]
    pub fn unsigned(id: JobId, manifest: Digest) -> Self {
        Self {
            id,
            manifest,
            manifest_bytes: 0,
            submitter: Vec::new(),
            signature: Vec::new(),
            submitter_name: String::new(),
            is_confidential: false,
        }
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

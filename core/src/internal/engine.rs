//! Accessors for the engine's commands, replies, settings and statistics.

use std::collections::BTreeMap;

use crate::api::command::{Request, Retry};
use crate::api::reply::{LeaseGrant, Leased};
use crate::api::settings::{LeaseSizing, Settings};
use crate::base::digest::Digest;
use crate::base::id::HostId;
use crate::base::time::Span;
use crate::host::availability::AvailabilityForecast;
use crate::internal::{AchievedBound, Contributor};
use crate::job::raised_limits::RaisedLimits;
use crate::query::{HostVerdicts, Receipt, Survey};
use crate::schedule::host_tracker::Presence;
use crate::store::LastIds;
use crate::trust::Plan;
use crate::trust::bisect::{Bisection, Claim, Moment};
use crate::trust::commitment::{Commitment, Salt};
use crate::trust::job_stats::HostJobStats;
use crate::trust::statement::Class;

impl Commitment {
    /// The hash of the result and the salt.
    pub fn result_hash(&self) -> Digest {
        self.sealed
    }

    pub(crate) fn matches(&self, class: Class, salt: &Salt) -> bool {
        self.opens_to(class, salt)
    }
}

impl HostJobStats {
    /// Units whose result is attributed to the host.
    pub fn accepted(&self) -> u32 {
        self.believed
    }
}

impl AchievedBound {
    /// The number of accepted results, each attributed to the host of its first valid vote.
    pub fn accepted(&self) -> u64 {
        self.believed
    }
}

impl Survey {
    pub(crate) fn host_stats(&self) -> &BTreeMap<HostId, HostJobStats> {
        &self.parts
    }

    pub(crate) fn host_stats_mut(&mut self) -> &mut BTreeMap<HostId, HostJobStats> {
        &mut self.parts
    }

    /// The verdicts of each host that has any.
    pub fn verdicts(&self) -> &BTreeMap<HostId, HostVerdicts> {
        &self.voices
    }

    pub(crate) fn verdicts_mut(&mut self) -> &mut BTreeMap<HostId, HostVerdicts> {
        &mut self.voices
    }
}

impl Receipt {
    /// The hosts with valid replicas, ordered by id, at most `VOUCHERS_MAX`.
    pub fn contributors(&self) -> &[Contributor] {
        &self.vouchers
    }
}

impl Request {
    pub(crate) fn availability(&self) -> AvailabilityForecast {
        self.outlook
    }
}

impl Retry {
    /// Higher limits for the failed units, already checked against the manifest by the driver.
    pub fn raised_limits(&self) -> RaisedLimits {
        self.raised
    }
}

impl LeaseGrant {
    /// Limits that replace the manifest's.
    pub fn raised_limits(&self) -> RaisedLimits {
        self.raised
    }
}

impl Leased {
    /// Whether the host's prefetch queue is full.
    pub fn is_queue_full(&self) -> bool {
        self.is_served
    }

    pub(crate) fn set_is_queue_full(&mut self, value: bool) {
        self.is_served = value;
    }
}

impl Settings {
    pub(crate) fn suspension_min(&self) -> Span {
        self.rest_base
    }

    pub(crate) fn suspension_max(&self) -> Span {
        self.rest_max
    }

    pub(crate) fn lease_sizing(&self) -> LeaseSizing {
        self.handing
    }
}

impl LastIds {
    /// The number of the last audit log entry.
    pub fn audit_log_entry(&self) -> u64 {
        self.act
    }

    /// Records the number of the last audit log entry.
    pub fn set_audit_log_entry(&mut self, value: u64) {
        self.act = value;
    }
}

impl Presence {
    pub(crate) fn supports_recall(&self) -> bool {
        self.gives_back
    }
}

impl Claim {
    /// The step and hash of a state that the party reported earlier, such as a checkpoint.
    pub fn reported_state(&self) -> Option<(u64, Digest)> {
        self.told
    }
}

impl Bisection {
    /// Each party's response for `differ_at`; `None` if it was not asked and claims to end later.
    pub fn responses(&self) -> [Option<Moment>; 2] {
        self.said
    }

    pub(crate) fn set_responses(&mut self, value: [Option<Moment>; 2]) {
        self.said = value;
    }
}

impl Plan {
    /// The number of trusted parties that are needed before a single result is accepted.
    pub fn trusted_parties_min(&self) -> u32 {
        self.founders()
    }
}

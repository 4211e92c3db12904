//! Accessors for the worker's state machines.

use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::time::Span;
use crate::host::availability::AvailabilityForecast;
use crate::schedule::share::Shares;
use crate::swarm::Fault;
use crate::worker::governor::Governor;
use crate::worker::governor::limits::Machine;
use crate::worker::governor::tally::Exchanged;
use crate::worker::protocol::{
    Conditions, JobDescription, Lease, Protocol, Resources, Run, Want, Welcome,
};

impl<R: Resources> Lease<R> {
    /// The number of slots that it needs; 1 until its job is loaded.
    pub fn cores(&self) -> u32 {
        self.job.as_ref().map_or(1, |job| R::manifest(job).draft().app.kind.cores().into())
    }
}

impl<R: Resources> Protocol<R> {
    /// Sets the cores that the governor allows for all projects. Wider leases are returned.
    pub fn set_cores(&mut self, cores: u32) {
        self.update_cores(cores);
    }

    /// The lease that [`start_admitted`](Self::start_admitted) would start.
    pub fn next_admitted(&self, admits: impl Fn(u32) -> bool) -> Option<&Lease<R>> {
        self.leases().next_admitted(admits)
    }

    /// Starts the first ready lease whose number of cores `admits` accepts.
    pub fn start_admitted(&mut self, admits: impl Fn(u32) -> bool) -> Option<Run<R>> {
        self.start_first_admitted(admits)
    }
}

impl<P: Ord + Clone> Shares<P> {
    /// Whether `project` is ahead of `other` by at least `time` of its own.
    #[must_use]
    pub fn leads(&self, project: &P, other: &P, time: Span) -> bool {
        self.is_ahead_by(project, other, time)
    }
}

impl Governor {
    /// Records whether the owner has set the worker to ignore user activity.
    pub fn set_dedicated(&mut self, is_dedicated: bool) {
        self.is_dedicated = is_dedicated;
    }

    /// Whether the last readings included user activity.
    #[must_use]
    pub fn detects_user(&self) -> bool {
        self.knows_idle_time()
    }

    /// Replaces the machine's resources, since a slot's share of memory depends on the limits.
    pub fn set_machine(&mut self, machine: Machine) {
        self.machine = machine;
    }

    /// Whether the limits for a machine in use apply.
    #[must_use]
    pub fn is_in_use(&self) -> bool {
        self.counts_as_in_use()
    }

    /// This month's network bytes, and the monthly limit.
    #[must_use]
    pub fn network_this_month(&self) -> (u64, Option<u64>) {
        self.monthly_traffic()
    }

    /// If traffic is limited: the bytes that are left, which may be negative, and the most that a
    /// new day or month allows.
    #[must_use]
    pub fn network_left(&self) -> Option<(i64, u64)> {
        self.traffic_left()
    }

    /// Forbids transfers until the limits leave room for a result of this size.
    pub fn postpone_upload(&mut self, bytes: u64) {
        self.postponed_bytes = self.postponed_bytes.max(bytes);
    }
}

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

/// Starts the host error with which a worker declines a unit.
pub const DECLINED: &str = crate::host::errors::DECLINED;

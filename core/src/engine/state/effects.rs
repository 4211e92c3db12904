//! Collects and deduplicates the effects of one command.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::effect::Effect;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::limits::BATCH_MAX;
use crate::base::time::Timestamp;
use crate::internal::{CloseStreamEffect, PromptEffect, RecallEffect};

#[derive(Debug, Default)]
pub(crate) struct Effects {
    work_ready: BTreeMap<JobId, u32>,
    assimilate: BTreeSet<UnitId>,
    prompts: BTreeSet<HostId>,
    refills: BTreeSet<HostId>,
    abort: BTreeMap<HostId, BTreeSet<ReplicaId>>,
    recalls: BTreeMap<HostId, BTreeSet<ReplicaId>>,
    disconnects: BTreeSet<HostId>,
    access_changed: BTreeSet<Key>,
    suspended: BTreeMap<HostId, Option<Timestamp>>,
    changed: BTreeSet<JobId>,
    ended: BTreeSet<JobId>,
    due_at: Option<Timestamp>,
}

impl Effects {
    /// Announces `count` more available leases of a job.
    pub(crate) fn work_ready(&mut self, job: JobId, count: u32) {
        let sum = self.work_ready.entry(job).or_default();
        *sum = sum.saturating_add(count);
    }

    /// Prompts a host to request work, even if it is busy.
    pub(crate) fn prompt(&mut self, host: HostId) {
        self.prompts.insert(host);
    }

    /// Allows a host whose last request was cut short to get more leases.
    pub(crate) fn refill(&mut self, host: HostId) {
        self.refills.insert(host);
    }

    /// Requests the assimilation of a validated unit.
    pub(crate) fn assimilate(&mut self, unit: UnitId) {
        self.assimilate.insert(unit);
    }

    /// Tells a host to stop a replica.
    pub(crate) fn abort(&mut self, host: HostId, replica: ReplicaId) {
        self.abort.entry(host).or_default().insert(replica);
    }

    /// Asks a host to return a replica, unless it has started it.
    pub(crate) fn recall(&mut self, host: HostId, replica: ReplicaId) {
        self.recalls.entry(host).or_default().insert(replica);
    }

    /// Closes a host's stream.
    pub(crate) fn disconnect(&mut self, host: HostId) {
        self.disconnects.insert(host);
    }

    /// Announces that a key may have lost a permission.
    pub(crate) fn access_changed(&mut self, key: Key) {
        self.access_changed.insert(key);
    }

    /// Announces a host's suspension, which is permanent if `until` is `None`.
    pub(crate) fn host_suspended(&mut self, host: HostId, until: Option<Timestamp>) {
        self.suspended.insert(host, until);
    }

    pub(crate) fn job_changed(&mut self, job: JobId) {
        self.changed.insert(job);
    }

    pub(crate) fn job_ended(&mut self, job: JobId) {
        self.ended.insert(job);
    }

    /// Requests an `Expire` command no later than `at`.
    pub(crate) fn expire_at(&mut self, at: Timestamp) {
        self.due_at = Some(self.due_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// The earliest requested time for an `Expire` command.
    pub(crate) fn due_at(&self) -> Option<Timestamp> {
        self.due_at
    }

    /// Returns all effects except the timer, in a deterministic order.
    pub(crate) fn into_vec(self) -> Vec<Effect> {
        let units: Vec<UnitId> = self.assimilate.into_iter().collect();
        let assimilate = units.chunks(BATCH_MAX).map(|c| Effect::Assimilate { units: c.to_vec() });
        let abort = self.abort.into_iter();
        let abort = abort.map(|(host, ids)| Effect::Abort { host, replicas: Vec::from_iter(ids) });
        let recalls = self.recalls.into_iter();
        let recalls =
            recalls.map(|(host, ids)| RecallEffect { host, replicas: Vec::from_iter(ids) });
        let disconnects = self.disconnects.into_iter().map(|host| CloseStreamEffect { host });
        let suspended = self.suspended.into_iter();
        let suspended = suspended.map(|(host, until)| Effect::Suspended { host, until });
        let changed = self.changed.into_iter().map(|job| Effect::JobChanged { job });
        let ended = self.ended.into_iter().map(|job| Effect::JobEnded { job });
        let prompts = self.prompts.into_iter().map(|host| PromptEffect { host });
        let refills = self.refills.into_iter().map(|host| Effect::Refill { host });
        let ready = self.work_ready.into_iter();
        let ready = ready.map(|(job, count)| Effect::WorkReady { job, count });
        let effects = assimilate.chain(abort).chain(disconnects).chain(recalls).chain(suspended);
        let access = self.access_changed.into_iter().map(|key| Effect::AccessChanged { key });
        let effects = effects.chain(access);
        effects.chain(changed).chain(ended).chain(prompts).chain(refills).chain(ready).collect()
    }
}

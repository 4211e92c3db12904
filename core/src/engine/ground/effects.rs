//! The effects of one command, gathered so that each thing is said once.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::effect::Effect;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::limits::BATCH_MAX;
use crate::base::time::Timestamp;

/// What one command wants done.
#[derive(Debug, Default)]
pub(in crate::engine) struct Effects {
    work_ready: BTreeMap<JobId, u32>,
    assimilate: BTreeSet<UnitId>,
    turns: BTreeSet<HostId>,
    refills: BTreeSet<HostId>,
    abort: BTreeMap<HostId, BTreeSet<ReplicaId>>,
    called_back: BTreeMap<HostId, BTreeSet<ReplicaId>>,
    dismissed: BTreeSet<HostId>,
    suspended: BTreeMap<HostId, Option<Timestamp>>,
    changed: BTreeSet<JobId>,
    ended: BTreeSet<JobId>,
    due_at: Option<Timestamp>,
}

impl Effects {
    /// Hosts may ask for `count` more leases of this job.
    pub(in crate::engine) fn work_ready(&mut self, job: JobId, count: u32) {
        let sum = self.work_ready.entry(job).or_default();
        *sum = sum.saturating_add(count);
    }

    /// This host should ask for work.
    pub(in crate::engine) fn turn(&mut self, host: HostId) {
        self.turns.insert(host);
    }

    /// This host may have more of what it wished for.
    pub(in crate::engine) fn refill(&mut self, host: HostId) {
        self.refills.insert(host);
    }

    /// The outputs of this unit are to be handed to its job.
    pub(in crate::engine) fn assimilate(&mut self, unit: UnitId) {
        self.assimilate.insert(unit);
    }

    /// This host should stop this replica.
    pub(in crate::engine) fn abort(&mut self, host: HostId, replica: ReplicaId) {
        self.abort.entry(host).or_default().insert(replica);
    }

    /// This host should give this replica back if it has not begun it.
    pub(in crate::engine) fn call_back(&mut self, host: HostId, replica: ReplicaId) {
        self.called_back.entry(host).or_default().insert(replica);
    }

    /// This host's stream is to end.
    pub(in crate::engine) fn dismiss(&mut self, host: HostId) {
        self.dismissed.insert(host);
    }

    /// This host gave wrong answers, and gets no work until then.
    pub(in crate::engine) fn suspended(&mut self, host: HostId, until: Option<Timestamp>) {
        self.suspended.insert(host, until);
    }

    /// This job looks different now.
    pub(in crate::engine) fn changed(&mut self, job: JobId) {
        self.changed.insert(job);
    }

    /// This job has ended.
    pub(in crate::engine) fn ended(&mut self, job: JobId) {
        self.ended.insert(job);
    }

    /// There is something to expire at this time.
    pub(in crate::engine) fn due(&mut self, at: Timestamp) {
        self.due_at = Some(self.due_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// The earliest time at which there is something to expire.
    pub(in crate::engine) fn due_at(&self) -> Option<Timestamp> {
        self.due_at
    }

    /// Everything but the timer, in an order that is always the same.
    pub(in crate::engine) fn into_vec(self) -> Vec<Effect> {
        let units: Vec<UnitId> = self.assimilate.into_iter().collect();
        let assimilate = units.chunks(BATCH_MAX).map(|c| Effect::Assimilate { units: c.to_vec() });
        let abort = self.abort.into_iter().map(|(host, replicas)| Effect::Abort {
            host,
            replicas: replicas.into_iter().collect(),
        });
        let called_back = self.called_back.into_iter().map(|(host, replicas)| Effect::CallBack {
            host,
            replicas: replicas.into_iter().collect(),
        });
        let dismissed = self.dismissed.into_iter().map(|host| Effect::Dismiss { host });
        let suspended = self.suspended.into_iter();
        let suspended = suspended.map(|(host, until)| Effect::Suspended { host, until });
        let changed = self.changed.into_iter().map(|job| Effect::JobChanged { job });
        let ended = self.ended.into_iter().map(|job| Effect::JobEnded { job });
        let turns = self.turns.into_iter().map(|host| Effect::Turn { host });
        let refills = self.refills.into_iter().map(|host| Effect::Refill { host });
        let ready = self.work_ready.into_iter();
        let ready = ready.map(|(job, count)| Effect::WorkReady { job, count });
        let hints = called_back
            .chain(suspended)
            .chain(changed)
            .chain(ended)
            .chain(turns)
            .chain(refills)
            .chain(ready);
        assimilate.chain(abort).chain(dismissed).chain(hints).collect()
    }
}

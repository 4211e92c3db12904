//! The context in which a command is decided, and the decision that it produces.

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha8Rng;

use super::effects::Effects;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::api::settings::Settings;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::time::Timestamp;
use crate::job::Job;
use crate::job::workflow::{Scope, Update};
use crate::schedule::Schedule;
use crate::schedule::estimate::Estimates;
use crate::schedule::host_tracker::HostTracker;
use crate::schedule::locality::Locality;
use crate::store::Write;

/// Everything that a command can use apart from stored rows: the time, the settings, the random
/// generator, the in-memory scheduling state, and the pending effects.
#[derive(Debug)]
pub(crate) struct Context<'a> {
    pub(crate) now: Timestamp,
    pub(crate) settings: &'a Settings,
    pub(crate) rng: &'a mut ChaCha8Rng,
    pub(crate) schedule: &'a mut Schedule,
    pub(crate) estimates: &'a mut Estimates,
    pub(crate) tracker: &'a mut HostTracker,
    pub(crate) locality: &'a mut Locality,
    /// Done units that are waiting for a host to recompute their lost outputs.
    pub(crate) repairs: &'a mut BTreeSet<UnitId>,
    /// For blocked units with many predecessors: the number of those known to have ended.
    pub(crate) frontiers: &'a mut BTreeMap<UnitId, u32>,
    /// The changes that this command must propagate to dependent units.
    pub(crate) changes: Vec<Change>,
    /// Whether the operator has paused the grid.
    pub(crate) is_paused: &'a mut bool,
    /// Every unit with a `ready_at` up to this time has been announced to hosts.
    pub(crate) announced_until: &'a mut Timestamp,
    pub(crate) effects: Effects,
}

/// An event that must be propagated to dependent units.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// A unit has ended, or has lost its result.
    Unit {
        id: UnitId,
        /// False if the unit was reopened and ended with the same result as before.
        is_changed: bool,
    },
    /// A job has changed as a whole, so its readers are evaluated again.
    Job(JobId),
    /// Some units of one job must be updated.
    Update(Update),
}

impl Context<'_> {
    /// Queues an update of the dependents of a unit that has ended or has lost its result.
    pub(crate) fn unit_changed(&mut self, job: &Job, index: u32, is_changed: bool) {
        if job.has_dependents() || job.workflow.stop.is_some() || job.workflow.reads_temporary {
            self.changes.push(Change::Unit { id: job.id.unit(index), is_changed });
        }
    }

    /// Queues an evaluation of all units in other jobs that read `job`.
    pub(crate) fn job_changed(&mut self, job: &Job) {
        if !job.workflow.readers.is_empty() {
            self.changes.push(Change::Job(job.id));
        }
    }

    /// Queues an update of a job's units, to run after this command.
    pub(crate) fn update(&mut self, job: JobId, scope: Scope) {
        self.changes.push(Change::Update(Update { job, scope }));
    }

    /// Schedules a repeat of the host's lease request, if it is still open at that time.
    pub(crate) fn wake(&mut self, host: HostId, at: Timestamp) {
        self.tracker.wakeups.schedule(host, at);
        self.effects.expire_at(at);
    }
}

/// A command's reply and store writes. Its effects are collected in the [`Context`].
#[derive(Debug)]
pub(crate) struct Decision {
    pub(crate) reply: Reply,
    pub(crate) writes: Vec<Write>,
}

impl Decision {
    /// A decision that writes nothing.
    pub(crate) fn reply_only(reply: Reply) -> Self {
        Self { reply, writes: Vec::new() }
    }

    pub(crate) fn refuse(refusal: Refusal) -> Self {
        Self::reply_only(Reply::Refused(refusal))
    }
}

//! What every decision is given, beside the rows.

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha8Rng;

use super::effects::Effects;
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

/// What every decision is given, beside the rows: the time, the settings, chance, and a place for
/// its effects.
#[derive(Debug)]
pub(in crate::engine) struct Context<'a> {
    /// The time.
    pub(in crate::engine) now: Timestamp,
    /// The settings.
    pub(in crate::engine) settings: &'a Settings,
    /// Chance.
    pub(in crate::engine) rng: &'a mut ChaCha8Rng,
    /// Whose jobs are served next.
    pub(in crate::engine) schedule: &'a mut Schedule,
    /// How long units take.
    pub(in crate::engine) estimates: &'a mut Estimates,
    /// Who is here, and what each is at.
    pub(in crate::engine) crowd: &'a mut HostTracker,
    /// Which hosts have which files.
    pub(in crate::engine) locality: &'a mut Locality,
    /// Done units that wait for a host to recompute their lost outputs.
    pub(in crate::engine) repairs: &'a mut BTreeSet<UnitId>,
    /// For blocked units with many predecessors: how many of those were found to have ended.
    pub(in crate::engine) frontiers: &'a mut BTreeMap<UnitId, u32>,
    /// What this command means for dependent units.
    pub(in crate::engine) changes: Vec<Change>,
    /// Whether no work is given out, as the operator wishes.
    pub(in crate::engine) is_paused: &'a mut bool,
    /// Everything with `ready_at` up to here was announced.
    pub(in crate::engine) announced_until: &'a mut Timestamp,
    /// What is to be done in the world.
    pub(in crate::engine) effects: Effects,
}

/// An event that dependent units must follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::engine) enum Change {
    /// A unit has ended, or has lost its result.
    Unit {
        id: UnitId,
        /// False if it was reopened and has its earlier result again.
        is_changed: bool,
    },
    /// A job has changed as a whole, so its readers are evaluated again.
    Job(JobId),
    /// Units of one job are to be updated.
    Update(Update),
}

impl Context<'_> {
    /// Tells the dependents of a unit of `job` that it has ended, or has lost its result.
    pub(in crate::engine) fn unit_changed(&mut self, job: &Job, index: u32, is_changed: bool) {
        if job.has_dependents() {
            self.changes.push(Change::Unit { id: job.id.unit(index), is_changed });
        }
    }

    /// Has all units evaluated that read `job` from other jobs.
    pub(in crate::engine) fn job_changed(&mut self, job: &Job) {
        if !job.workflow.readers.is_empty() {
            self.changes.push(Change::Job(job.id));
        }
    }

    /// Has units of a job updated after this command.
    pub(in crate::engine) fn update(&mut self, job: JobId, scope: Scope) {
        self.changes.push(Change::Update(Update { job, scope }));
    }

    /// Has a host ask for work again at this time, if it still wants some.
    pub(in crate::engine) fn wake(&mut self, host: HostId, at: Timestamp) {
        self.crowd.wakeups.schedule(host, at);
        self.effects.due(at);
    }
}

/// What was decided: what to say and what to write. The effects are in the context.
#[derive(Debug)]
pub(in crate::engine) struct Decision {
    /// To the one who asked.
    pub(in crate::engine) reply: Reply,
    /// To the store.
    pub(in crate::engine) writes: Vec<Write>,
}

impl Decision {
    /// Says no, and changes nothing.
    pub(in crate::engine) fn refuse(refusal: crate::api::refusal::Refusal) -> Self {
        Self { reply: Reply::Refused(refusal), writes: Vec::new() }
    }
}

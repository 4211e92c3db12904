//! Orders open jobs by fair share, and charges leases against their scientists' shares and quotas.

use std::collections::{BTreeMap, BTreeSet};

use crate::account::quota::Quota;
use crate::api::command::Outcome;
use crate::api::reply::Idle;
use crate::base::counter;
use crate::base::digest::Digest;
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::Span;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::job::Job;
use crate::query::{begun, overfull};
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::replica::{Output, Replica};

/// What a unit is expected to take of whose job nobody has reported one.
const UNKNOWN: Span = Span::seconds(1);

/// Open jobs that may be leased, in fair-share order.
pub(in crate::engine) struct FairShareQueue {
    /// Those first whose turn it is.
    pub(in crate::engine) jobs: Vec<Job>,
    /// How many more units may be begun of the jobs of those scientists of whom the operator bounds it.
    pub(in crate::engine) spare: Spare,
    /// Whether there are others, whose scientists have as much stored as they may.
    pub(in crate::engine) is_held_back: bool,
}

/// How many more units each scientist's jobs may begin, if that is bounded.
#[derive(Default)]
pub(in crate::engine) struct Spare(BTreeMap<Key, usize>);

impl Spare {
    fn new(jobs: &[Job], bounds: &BTreeMap<Key, u32>, cx: &Context<'_>) -> Self {
        // A held job stops counting when its last replica has ended, or it would block the others.
        let is_running = |job: &Job| job.held_at.is_none() || cx.crowd.has_leases(job.id);
        let spare = |(key, max): (&Key, &u32)| {
            let begun = begun(jobs.iter().filter(|job| job.submitter == *key && is_running(job)));
            (*key, (*max as usize).saturating_sub(begun as usize))
        };
        Self(bounds.iter().map(spare).collect())
    }

    /// How many more units of the job may be begun.
    pub(in crate::engine) fn of(&self, job: &Job) -> usize {
        let waiting = job.counts.waiting as usize;
        self.0.get(&job.submitter).map_or(waiting, |spare| waiting.min(*spare))
    }

    /// So many are begun.
    pub(in crate::engine) fn take(&mut self, job: &Job, units: usize) {
        if let Some(spare) = self.0.get_mut(&job.submitter) {
            *spare = counter::minus(*spare, units);
        }
    }
}

/// Reads the open jobs and brings them into line.
pub(in crate::engine) fn form(
    store: &dyn Store,
    cx: &mut Context<'_>,
) -> Result<FairShareQueue, StoreError> {
    let mut jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    let scientists: BTreeSet<_> = jobs.iter().map(|job| job.submitter).collect();
    let (mut shares, mut bounds) = (BTreeMap::new(), BTreeMap::new());
    for key in &scientists {
        let account = store.account(key)?;
        let is_full = account.as_ref().map_or(Ok(None), |account| overfull(store, account))?;
        if is_full.is_none() {
            let terms = account.map_or_else(Quota::default, |account| account.terms);
            shares.insert(*key, terms.share);
            bounds.extend(terms.units_max.map(|max| (*key, max)));
        }
    }
    jobs.retain(|job| shares.contains_key(&job.submitter));
    let is_held_back = shares.len() < scientists.len();
    let spare = Spare::new(&jobs, &bounds, cx);
    Ok(FairShareQueue { jobs: cx.schedule.order(jobs, &shares), spare, is_held_back })
}

/// Why a host gets nothing, where jobs may be held back.
pub(in crate::engine) fn idle(found: Idle, is_held_back: bool) -> Idle {
    if is_held_back && found == Idle::NoJobs { Idle::StorageFull } else { found }
}

/// These units of a job are leased to a host.
pub(in crate::engine) fn begin(job: &Job, units: &[UnitId], host: HostId, cx: &mut Context<'_>) {
    let run = |unit: &UnitId| cx.estimates.of(job.id, unit.index, host).unwrap_or(UNKNOWN);
    let all = units.iter().map(run).fold(Span::ZERO, Span::plus);
    cx.schedule.begin(job, units.len() as u64, all);
}

/// A lease was given back before it began: it cost nothing.
pub(in crate::engine) fn undo(job: &Job, cx: &mut Context<'_>) {
    cx.schedule.end(job, Span::ZERO);
}

/// A replica has ended so, and is not changed yet: its scientist is charged for the time that it took, and its outputs count
/// as stored.
pub(in crate::engine) fn take_in(
    rows: &mut Rows,
    id: ReplicaId,
    outcome: &Outcome,
    cx: &mut Context<'_>,
) {
    let Some(unit) = rows.unit(id.unit) else { return };
    let Some(replica) = unit.replica(id.number) else { return };
    // One program runs on one core, so whoever tells of more time than has passed does not tell the truth.
    let passed = cx.now.since(replica.leased_at);
    let expected = cx.estimates.of(id.unit.job, id.unit.index, replica.host).unwrap_or(UNKNOWN);
    let (used, outputs) = match outcome {
        Outcome::Success { outputs, usage } => (Span(usage.cpu_ms), outputs.as_slice()),
        Outcome::AppError { usage, .. } => (Span(usage.cpu_ms), [].as_slice()),
        Outcome::HostError { .. }
        | Outcome::Aborted
        | Outcome::Returned
        | Outcome::Replayed { .. } => (expected, [].as_slice()),
    };
    let bytes = new_bytes(unit, outputs);
    cx.schedule.end(rows.job(id.unit.job), used.min(passed));
    if bytes > 0 && rows.job(id.unit.job).deleted_at.is_none() {
        let job = rows.job_mut(id.unit.job);
        job.stored_bytes = job.stored_bytes.saturating_add(bytes);
    }
}

/// How much of the outputs no replica of the unit has written before. Those that agree are held once.
fn new_bytes(unit: &WorkUnit, outputs: &[Output]) -> u64 {
    let held = unit.replicas.iter().flat_map(Replica::outputs).map(|output| output.digest);
    let held: BTreeSet<Digest> = held.collect();
    let new = outputs.iter().filter(|output| !held.contains(&output.digest));
    let new: BTreeMap<Digest, u64> = new.map(|output| (output.digest, output.bytes)).collect();
    new.values().fold(0, |sum, bytes| sum.saturating_add(*bytes))
}

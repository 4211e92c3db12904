//! Orders open jobs by fair share, and charges leases against their scientists' shares and quotas.

use std::collections::{BTreeMap, BTreeSet};

use crate::account::quota::Quota;
use crate::api::command::Outcome;
use crate::base::counter;
use crate::base::digest::Digest;
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::job::Job;
use crate::query::{storage_wait, units_in_progress};
use crate::schedule::estimate::comparable;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::replica::{Output, Replica, Usage};

/// The assumed run time of a unit until its job's first report.
const DEFAULT_RUN: Span = Span::seconds(1);

/// Open jobs that may be leased, in fair-share order.
pub(crate) struct FairShareQueue {
    pub(crate) jobs: Vec<Job>,
    pub(crate) quotas: UnitQuotas,
    /// Whether any job was left out because its scientist has exceeded their storage quota.
    pub(crate) has_over_quota: bool,
}

/// The number of units that each scientist with a quota may still start.
#[derive(Default)]
pub(crate) struct UnitQuotas(BTreeMap<Key, usize>);

impl UnitQuotas {
    fn new(jobs: &[Job], limits: &BTreeMap<Key, u32>, cx: &Context<'_>) -> Self {
        // A held job stops counting when its last replica has ended, or it would block the others.
        let is_running = |job: &Job| job.held_at.is_none() || cx.tracker.has_leases(job.id);
        let remaining = |(key, max): (&Key, &u32)| {
            let used =
                units_in_progress(jobs.iter().filter(|it| it.submitter == *key && is_running(it)));
            (*key, (*max as usize).saturating_sub(used as usize))
        };
        Self(limits.iter().map(remaining).collect())
    }

    /// The number of the job's waiting units that may start.
    pub(crate) fn available(&self, job: &Job) -> usize {
        let waiting = job.visible_counts().waiting as usize;
        self.0.get(&job.submitter).map_or(waiting, |remaining| waiting.min(*remaining))
    }

    /// Deducts started units from the quota of the job's scientist.
    pub(crate) fn consume(&mut self, job: &Job, units: usize) {
        if let Some(remaining) = self.0.get_mut(&job.submitter) {
            *remaining = counter::minus(*remaining, units);
        }
    }
}

/// Loads the open jobs, and sorts them into fair-share order.
pub(crate) fn load(store: &dyn Store, cx: &mut Context<'_>) -> Result<FairShareQueue, StoreError> {
    let mut jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    let scientists: BTreeSet<_> = jobs.iter().map(|job| job.submitter).collect();
    let mut shares = BTreeMap::new();
    let mut limits = BTreeMap::new();
    for key in &scientists {
        let account = store.account(key)?;
        let wait = account.as_ref().map_or(Ok(None), |account| storage_wait(store, account))?;
        if wait.is_none() {
            let quota = account.map_or_else(Quota::default, |account| account.quota());
            shares.insert(*key, quota.share);
            limits.extend(quota.units_max.map(|max| (*key, max)));
        }
    }
    jobs.retain(|job| shares.contains_key(&job.submitter));
    let has_over_quota = shares.len() < scientists.len();
    let quotas = UnitQuotas::new(&jobs, &limits, cx);
    Ok(FairShareQueue { jobs: cx.schedule.order(jobs, &shares), quotas, has_over_quota })
}

/// Charges a job's scientist the estimated run time of newly leased units.
pub(crate) fn charge_leases(job: &Job, units: &[UnitId], host: HostId, cx: &mut Context<'_>) {
    let run =
        |unit: &UnitId| cx.estimates.run_time(job.id, unit.index, host).unwrap_or(DEFAULT_RUN);
    let total = units.iter().map(run).fold(Span::ZERO, Span::plus);
    cx.schedule.begin(job, units.len() as u64, slot_time(job, total));
}

/// The time for which units that run for `run` hold slots, summed over their slots.
fn slot_time(job: &Job, run: Span) -> Span {
    Span(run.0.saturating_mul(job.requirement.kind.cores().into()))
}

/// Refunds the charge for a lease that was returned unstarted.
pub(crate) fn refund(job: &Job, cx: &mut Context<'_>) {
    cx.schedule.end(job, Span::ZERO);
}

/// Charges a replica's scientist for its actual run time, and counts its outputs as stored. Call
/// this before recording the outcome in the replica.
pub(crate) fn charge_report(
    rows: &mut Rows,
    id: ReplicaId,
    outcome: &Outcome,
    cx: &mut Context<'_>,
) {
    let Some(unit) = rows.unit(id.unit) else { return };
    let Some(replica) = unit.replica(id.number) else { return };
    let job = rows.job(id.unit.job);
    let run = |usage: &Usage| Span(comparable(job, *usage).cpu_ms);
    // A run cannot be longer than its lease.
    let elapsed = cx.now.since(replica.leased_at);
    let expected =
        cx.estimates.run_time(id.unit.job, id.unit.index, replica.host).unwrap_or(DEFAULT_RUN);
    let (used, outputs) = match outcome {
        Outcome::Success { outputs, usage } => (run(usage), outputs.as_slice()),
        Outcome::AppError { usage, .. } => (run(usage), [].as_slice()),
        Outcome::HostError { .. }
        | Outcome::Aborted
        | Outcome::Returned
        | Outcome::Replayed { .. } => (expected, [].as_slice()),
    };
    let bytes = new_bytes(unit, outputs);
    cx.schedule.end(job, slot_time(job, used.min(elapsed)));
    if bytes > 0 && rows.job(id.unit.job).deleted_at.is_none() {
        let job = rows.job_mut(id.unit.job);
        job.stored_bytes = job.stored_bytes.saturating_add(bytes);
    }
}

/// The size of the outputs that the unit does not have yet. Equal outputs are stored only once.
fn new_bytes(unit: &WorkUnit, outputs: &[Output]) -> u64 {
    let stored = unit.replicas.iter().flat_map(Replica::outputs).map(|output| output.digest);
    let stored: BTreeSet<Digest> = stored.collect();
    let new = outputs.iter().filter(|output| !stored.contains(&output.digest));
    let new: BTreeMap<Digest, u64> = new.map(|output| (output.digest, output.bytes)).collect();
    new.values().fold(0, |sum, bytes| sum.saturating_add(*bytes))
}

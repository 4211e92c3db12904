//! Chooses the units for one lease request, job by job.
//!
//! Audits assigned to the host come first, then started units that need another replica
//! (`ready.rs`), then fresh units that were never leased (`fresh.rs`). In a job with a confidence,
//! the choice also depends on the host's [`Role`]. Units that the host had before are ranked by
//! their [`Eligibility`].

use super::draw::is_bootstrapping;
use super::fair_share::UnitQuotas;
use super::fresh::{self, AllocationBudget, Fresh};
use super::lease_budget::LeaseBudget;
use super::released;
use super::repair::{is_repairable, may_repair};
use super::role::Role;
use crate::api::reply::Idle;
use crate::base::backoff::below;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::{PROBATION_LEASES_MAX, REPLICAS_MAX};
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::work::draw::probation;
use crate::engine::work::fallback::Voters;
use crate::engine::work::ready::{Ready, ReadySearch};
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::query::has_unstarted;
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::eligibility::Eligibility;
use crate::unit::{UnitState, WorkUnit};

/// Maximum number of unusable rows read from a job, at each of up to two positions, before the
/// search falls back to fresh units.
const MISSES_PER_JOB_MAX: usize = 64;

/// The same limit over all jobs, so that a volunteer who already computed every unit of a thousand
/// jobs cannot slow down the engine.
const MISSES_TOTAL_MAX: usize = 2_048;

/// One whole, in parts per million.
const PPM: u64 = 1_000_000;

/// One item of a search's result.
pub(crate) enum Choice {
    /// A unit that already has a row.
    Started {
        unit: UnitId,
        role: Role,
        /// Whether the host may continue another party's checkpoint.
        may_share: bool,
    },
    /// Not a lease: a unit that fails, because too few hosts can finish it within its limits.
    OverLimit(UnitId),
    /// Units that were never leased.
    Fresh(JobId, Fresh, Role),
}

/// The host that requests work, and the limits on what it can take.
pub(crate) struct Requester {
    pub(crate) host: Host,
    pub(crate) availability: AvailabilityForecast,
    pub(crate) budget: LeaseBudget,
}

/// The state of one request's search for work.
pub(crate) struct Search<'a> {
    store: &'a dyn Store,
    host: Host,
    availability: AvailabilityForecast,
    pub(crate) budget: LeaseBudget,
    quotas: UnitQuotas,
    /// The number of unusable rows to read from a job before moving on.
    misses_max: usize,
    /// Units that the host was assigned to audit.
    audits: Vec<WorkUnit>,
    /// Jobs that were skipped because the host does not expect to finish their units in time.
    too_long: Vec<(Job, Role)>,
    pub(crate) rows: Rows,
    /// The chosen units, best first.
    pub(crate) choices: Vec<Choice>,
    /// Whether there are unread units that might be usable.
    is_truncated: bool,
    /// Whether a paused job was skipped.
    pub(crate) has_paused: bool,
    /// The reason to report if the search finds no work.
    idle_reason: Idle,
}

/// The number of extra assigned audits to read, in case the host is not eligible for some.
const EXTRA_AUDITS: usize = 8;

impl<'a> Search<'a> {
    /// Starts a search over `job_count` jobs.
    pub(crate) fn new(
        store: &'a dyn Store,
        rows: Rows,
        requester: Requester,
        quotas: UnitQuotas,
        job_count: usize,
    ) -> Result<Self, StoreError> {
        let Requester { host, availability, budget } = requester;
        let misses_max = MISSES_TOTAL_MAX / job_count.max(1);
        let mut audits =
            store.units_to_audit(host.id, budget.leases().saturating_add(EXTRA_AUDITS))?;
        // If the host has since moved to a party that has a vote on the unit, the draw is repeated.
        audits.retain(|unit| unit.eligibility(&host) != Eligibility::Barred);
        Ok(Self {
            store,
            budget,
            quotas,
            misses_max: misses_max.clamp(1, MISSES_PER_JOB_MAX),
            audits,
            too_long: Vec::new(),
            host,
            availability,
            rows,
            choices: Vec::new(),
            is_truncated: false,
            has_paused: false,
            idle_reason: Idle::NoJobs,
        })
    }

    /// Whether the host was assigned an audit in this job.
    pub(crate) fn has_audit_in(&self, job: JobId) -> bool {
        self.audits.iter().any(|unit| unit.id.job == job)
    }

    /// The reason to report if the search found no work.
    pub(crate) fn idle_reason(&self) -> Idle {
        if self.has_paused && self.idle_reason == Idle::NoJobs {
            return Idle::JOBS_ON_HOLD;
        }
        if self.is_truncated { Idle::SEARCH_INCOMPLETE } else { self.idle_reason }
    }

    /// Chooses units whose outputs were lost, for the host's free slots.
    pub(crate) fn choose_repairs(&mut self, cx: &Context<'_>) -> Result<(), StoreError> {
        for id in cx.repairs.iter() {
            if !self.budget.has_free_slot() {
                break;
            }
            let Some(unit) = self.store.unit(*id)? else { continue };
            self.rows.load_job(self.store, id.job)?;
            let job = self.rows.job(id.job);
            if is_repairable(&unit, job) && may_repair(&self.host, &unit, job, cx) {
                self.budget.consume(None);
                let role = Role::Repairer;
                let may_share = false;
                self.choices.push(Choice::Started { unit: *id, role, may_share });
                self.rows.add_unit_and_hosts(self.store, unit)?;
            }
        }
        Ok(())
    }

    /// Chooses as many units from one job as the budget allows.
    pub(crate) fn choose_from(&mut self, job: Job, cx: &mut Context<'_>) -> Result<(), StoreError> {
        if job.is_paused() {
            self.has_paused = true;
            return Ok(());
        }
        if let Err(misfit) = cx.tracker.fits_now(&self.host, &job) {
            if self.idle_reason == Idle::NoJobs {
                self.idle_reason = Idle::NothingFits(misfit);
            }
            return Ok(());
        }
        self.budget.start_job(&job, cx);
        let run = cx.estimates.run_time(job.id, job.fresh_next().unwrap_or(0), self.host.id);
        let limit = self.budget.count(run);
        let role = self.role(&job, cx)?;
        let can_finish = self.can_finish(&job, run);
        let paused_until = self.host.paused_until(job.id, cx.now);
        if role == Role::Newcomer && can_finish && paused_until.is_none() {
            return self.choose_for_probation(&job, limit, cx);
        }
        let audits = std::mem::take(&mut self.audits);
        let (job_audits, others) = audits.into_iter().partition(|unit| unit.id.job == job.id);
        self.audits = others;
        // Audits ignore availability and queue length, or a host could choose which audits it gets.
        for unit in job_audits.into_iter().take(self.budget.leases()) {
            self.choose(&job, unit, role, cx)?;
        }
        if can_finish && paused_until.is_none() {
            return self.choose_unassigned(job, role, cx);
        }
        if self.idle_reason == Idle::NoJobs {
            self.idle_reason = if can_finish { Idle::Backoff } else { Idle::TooLong };
        }
        match paused_until {
            Some(at) => cx.wake(self.host.id, at),
            None => self.too_long.push((job, role)),
        }
        Ok(())
    }

    /// Gives an idle host units that it may not finish in time, if their job has no better hosts.
    /// An availability forecast is only a guess from the past.
    pub(crate) fn choose_too_long(&mut self, cx: &mut Context<'_>) -> Result<(), StoreError> {
        for (job, role) in std::mem::take(&mut self.too_long) {
            if !self.budget.has_free_slot() {
                break;
            }
            let needed = match (role, job.policy.confidence) {
                (Role::Founder, Some(confidence)) => Plan::new(&confidence).lead,
                (_, Some(_)) => 1,
                (_, None) => job.policy.quorum,
            };
            if role == Role::Newcomer || self.voters(&job, role).has_reliable(needed.into(), cx)? {
                cx.wake(self.host.id, cx.now.plus(job.policy.lease_ms));
                continue;
            }
            self.budget.start_job(&job, cx);
            self.choose_unassigned(job, role, cx)?;
        }
        Ok(())
    }

    /// Chooses units that are not assigned to a particular host: started ones, then fresh ones.
    fn choose_unassigned(
        &mut self,
        job: Job,
        role: Role,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        self.idle_reason = Idle::NothingLeft;
        let store = self.store;
        let host = &self.host;
        let misses_max = self.misses_max;
        let run = cx.estimates.run_time(job.id, job.fresh_next().unwrap_or(0), host.id);
        let needs_slot = !self.budget.fits(run) && !self.budget.is_exhausted();
        let limit = self.budget.count(run).max(needs_slot.into());
        let mut ready = ReadySearch { store, host, job: &job, limit, misses_max }.run(cx)?;
        self.is_truncated |= ready.is_truncated;
        let has_ready = !ready.units.is_empty();
        self.choose_while_fitting(&job, std::mem::take(&mut ready.units), role, cx)?;
        let mut units_max = self.quotas.available(&job);
        if job.visible_counts().waiting > 0 && units_max == 0 {
            self.idle_reason = Idle::AT_QUOTA;
        }
        if units_max > 0 && !self.budget.is_full() && job.workflow.is_dependent {
            let limit = self.budget.count(run).min(units_max);
            let units = released::find(self.store, &job, &self.host, limit, cx)?;
            units_max = units.len();
            let old_count = self.choices.len();
            self.choose_while_fitting(&job, units, role, cx)?;
            self.quotas.consume(&job, self.choices.len() - old_count);
        } else if units_max > 0 && !self.budget.is_full() {
            let host = self.host.id;
            let leases = &mut self.budget;
            let estimates = &*cx.estimates;
            let budget = AllocationBudget { leases, units_max, estimates, host };
            let fresh = fresh::find(self.store, &job, role, budget, cx.locality)?;
            self.quotas.consume(&job, fresh.count());
            self.is_truncated |= fresh.is_truncated;
            if fresh.is_truncated && job.reused > 0 {
                // Skipping a long run of reused units takes many requests, which must not back off.
                cx.effects.prompt(host);
            }
            self.choices.push(Choice::Fresh(job.id, fresh, role));
        }
        if needs_slot && (has_ready || units_max > 0 && has_unstarted(store, &job)?) {
            self.budget.reserve_next_slot();
        }
        if units_max > 0 {
            // A unit that fails on this host must not keep it from the job's other units.
            ready.errored.clear();
        }
        self.fall_back(&job, ready, role, cx)?;
        self.rows.add_job(job);
        Ok(())
    }

    /// Handles the ready units that no better host has taken.
    fn fall_back(
        &mut self,
        job: &Job,
        mut ready: Ready,
        role: Role,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        let voters = self.voters(job, role);
        voters.retain_unserved(&mut ready.last_resort, cx)?;
        voters.retain_over_limit(&mut ready.over_limit, cx)?;
        self.choose_while_fitting(job, ready.last_resort, role, cx)?;
        self.choose_while_fitting(job, ready.errored, role, cx)?;
        for unit in ready.over_limit {
            self.choices.push(Choice::OverLimit(unit.id));
            self.rows.add_unit(unit);
        }
        if let Some(at) = ready.retry_at {
            cx.wake(self.host.id, at);
        }
        Ok(())
    }

    fn voters<'j>(&self, job: &'j Job, role: Role) -> Voters<'j>
    where
        'a: 'j,
    {
        let probation = if role == Role::Founder { 0 } else { probation(job) };
        Voters { store: self.store, job, probation }
    }

    /// Whether the host is likely to finish a unit of the job in time. True without an estimate.
    fn can_finish(&self, job: &Job, run: Option<Span>) -> bool {
        let is_resumable = job.requirement.kind == Kind::Step;
        let within = job.policy.deadline_ms;
        run.is_none_or(|run| self.availability.can_end(run, within, is_resumable))
    }

    fn role(&self, job: &Job, cx: &Context<'_>) -> Result<Role, StoreError> {
        let Some(plan) = job.policy.confidence.as_ref().map(Plan::new) else {
            return Ok(Role::Voter);
        };
        Ok(match (is_bootstrapping(self.store, job, cx)?, self.host.is_trusted(plan.probation)) {
            (true, _) => Role::Founder,
            (false, true) => Role::Trusted,
            (false, false) => Role::Newcomer,
        })
    }

    /// Chooses units from the front of `units` while they fit into the budget.
    fn choose_while_fitting(
        &mut self,
        job: &Job,
        units: Vec<WorkUnit>,
        role: Role,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        for unit in units {
            let run = cx.estimates.run_time(unit.id.job, unit.id.index, self.host.id);
            if !self.budget.fits(run) {
                break;
            }
            self.choose(job, unit, role, cx)?;
        }
        Ok(())
    }

    fn choose(
        &mut self,
        job: &Job,
        unit: WorkUnit,
        role: Role,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        self.budget.consume(cx.estimates.run_time(unit.id.job, unit.id.index, self.host.id));
        let may_share = self.voters(job, role).can_share_vote(&unit, &self.host, cx)?;
        self.choices.push(Choice::Started { unit: unit.id, role, may_share });
        self.rows.add_unit_and_hosts(self.store, unit)
    }

    /// Chooses up to `limit` random units that already have a result, for a host on probation. The
    /// host cannot tell them from fresh units, because its volunteer never had them.
    fn choose_for_probation(
        &mut self,
        job: &Job,
        limit: usize,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        let held = self.host.leases.iter().filter(|lease| lease.replica.unit.job == job.id).count();
        let limit = limit.min(PROBATION_LEASES_MAX.saturating_sub(held));
        if self.idle_reason == Idle::NoJobs {
            self.idle_reason = Idle::OnProbation;
        }
        // Hosts on probation get at most a fixed share of the job's replicas.
        let share_max = u64::from(job.tally.leased) * u64::from(Plan::NEWCOMERS_PPM);
        if limit == 0 || u64::from(job.tally.compared) * PPM > share_max {
            return Ok(());
        }
        let from = u32::try_from(below(job.units_total.into(), cx.rng)).unwrap_or(0);
        let mut units = self.store.units(job.id, from, limit + self.misses_max)?;
        units.retain(|unit| {
            is_comparable(unit)
                && unit.eligibility(&self.host) == Eligibility::New
                && !cx.repairs.contains(&unit.id)
        });
        units.truncate(limit);
        self.choose_while_fitting(job, units, Role::Newcomer, cx)
    }
}

/// Whether the unit has outputs to compare with, and can take another replica.
fn is_comparable(unit: &WorkUnit) -> bool {
    let has_capacity = unit.attempts().count() < usize::from(REPLICAS_MAX);
    match unit.state {
        UnitState::Validated { .. } | UnitState::Done { .. } => {
            has_capacity && unit.reused_from.is_none()
        }
        UnitState::Blocked
        | UnitState::Released
        | UnitState::Open
        | UnitState::Failed { .. }
        | UnitState::Cancelled
        | UnitState::Skipped { .. } => false,
    }
}

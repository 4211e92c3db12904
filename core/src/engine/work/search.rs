//! What a host that asks gets of each job.
//!
//! In a job with a quorum, units that others began come first, then units that nobody ever had; which of these,
//! `fresh.rs` says. In a job with a confidence it depends on what the host's word is worth: see [`Role`].
//! Units that a host had before come by their [`Eligibility`].

use super::draw::is_founding;
use super::fair_share::Spare;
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
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::engine::work::draw::probation;
use crate::engine::work::fallback::Voters;
use crate::engine::work::ready::{Ready, ReadySearch};
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::eligibility::Eligibility;
use crate::unit::{UnitState, WorkUnit};

/// Rows of a job that are looked at in vain, at most twice, before fresh units are given instead.
const LOOKED_AT_IN_VAIN_MAX: usize = 64;

/// The same of all jobs together: a volunteer who had a hand in every unit of a thousand jobs must
/// not hold up everybody else.
const LOOKED_AT_IN_VAIN_SUM_MAX: usize = 2_048;

/// All of something, in millionths.
const PPM: u64 = 1_000_000;

/// Something that may be leased.
pub(in crate::engine) enum Choice {
    /// A unit that others began.
    Started {
        unit: UnitId,
        role: Role,
        /// Whether the host may continue another party's checkpoint.
        may_share: bool,
    },
    /// Not a lease: a unit that fails, because too few hosts can finish it within its limits.
    OverLimit(UnitId),
    /// Units that nobody ever had.
    Fresh(JobId, Fresh, Role),
}

/// The search for work of one request.
pub(in crate::engine) struct Search<'a> {
    store: &'a dyn Store,
    host: Host,
    /// What the host expects of itself.
    outlook: AvailabilityForecast,
    /// What it may still get.
    pub(in crate::engine) room: LeaseBudget,
    /// How many units may be begun of whose jobs.
    spare: Spare,
    /// How many units of the job at hand there is room for.
    wanted: usize,
    /// How many rows of a job may be looked at in vain before the search goes on elsewhere.
    in_vain_max: usize,
    /// Units for which it is this host's turn.
    turns: Vec<WorkUnit>,
    /// Jobs that were skipped because the host does not expect to finish their units in time.
    too_long: Vec<(Job, Role)>,
    pub(in crate::engine) rows: Rows,
    /// What was found, best first.
    pub(in crate::engine) choices: Vec<Choice>,
    /// Whether units that nobody looked at may be of use.
    has_unseen: bool,
    /// Whether a paused job was skipped.
    pub(in crate::engine) has_paused: bool,
    /// Why there is nothing, if there is nothing.
    idle: Idle,
}

/// So many more units than are wanted are looked at whose turn it is, for those that it cannot have.
const TURNS_SPARE: usize = 8;

impl<'a> Search<'a> {
    /// A search for as much as there is room for, in so many jobs.
    pub(in crate::engine) fn new(
        store: &'a dyn Store,
        rows: Rows,
        (host, outlook): (Host, AvailabilityForecast),
        (room, spare): (LeaseBudget, Spare),
        jobs: usize,
    ) -> Result<Self, StoreError> {
        let in_vain_max = LOOKED_AT_IN_VAIN_SUM_MAX / jobs.max(1);
        let mut turns = store.units_of_turn(host.id, room.leases().saturating_add(TURNS_SPARE))?;
        // If the host has since moved to a party that has a vote on the unit, the draw is repeated.
        turns.retain(|unit| unit.eligibility(&host) != Eligibility::Barred);
        Ok(Self {
            store,
            room,
            spare,
            wanted: 0,
            in_vain_max: in_vain_max.clamp(1, LOOKED_AT_IN_VAIN_MAX),
            turns,
            too_long: Vec::new(),
            host,
            outlook,
            rows,
            choices: Vec::new(),
            has_unseen: false,
            has_paused: false,
            idle: Idle::NoJobs,
        })
    }

    /// Whether it is the host's turn for a unit of this job.
    pub(in crate::engine) fn has_turn_in(&self, job: JobId) -> bool {
        self.turns.iter().any(|unit| unit.id.job == job)
    }

    /// Why there is nothing, if there is nothing.
    pub(in crate::engine) fn idle(&self) -> Idle {
        if self.has_paused && self.idle == Idle::NoJobs {
            return Idle::Held;
        }
        if self.has_unseen { Idle::NotAllSeen } else { self.idle }
    }

    /// Takes units whose outputs were lost, for as many slots as are free.
    pub(in crate::engine) fn choose_repairs(&mut self, cx: &Context<'_>) -> Result<(), StoreError> {
        for id in cx.repairs.iter() {
            if !self.room.has_slot() {
                break;
            }
            let Some(unit) = self.store.unit(*id)? else { continue };
            self.rows.load_job(self.store, id.job)?;
            let job = self.rows.job(id.job);
            if is_repairable(&unit, job) && may_repair(&self.host, &unit, job, cx) {
                self.room.take(None);
                let (role, may_share) = (Role::Repairer, false);
                self.choices.push(Choice::Started { unit: *id, role, may_share });
                self.rows.add_unit_and_hosts(self.store, unit)?;
            }
        }
        Ok(())
    }

    /// Takes what it can from one job.
    pub(in crate::engine) fn choose_from(
        &mut self,
        job: Job,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        if job.is_paused() {
            self.has_paused = true;
            return Ok(());
        }
        match self.host.fits(&job) {
            Ok(()) => {}
            Err(misfit) => {
                if self.idle == Idle::NoJobs {
                    self.idle = Idle::NothingFits(misfit);
                }
                return Ok(());
            }
        }
        self.room.enter(&job, cx);
        let run = cx.estimates.of(job.id, job.fresh_next().unwrap_or(0), self.host.id);
        self.wanted = self.room.count(run);
        let role = self.role(&job, cx)?;
        let can_end = self.can_end(&job, run);
        let paused_until = self.host.paused_until(job.id, cx.now);
        if role == Role::Newcomer && can_end && paused_until.is_none() {
            return self.compare(&job, cx);
        }
        let turns = std::mem::take(&mut self.turns);
        let (own, others) = turns.into_iter().partition(|unit| unit.id.job == job.id);
        self.turns = others;
        // Also if it is there too seldom or has enough to do: else a host could choose what it is asked.
        for unit in own.into_iter().take(self.room.leases()) {
            self.choose(&job, unit, role, cx)?;
        }
        if can_end && paused_until.is_none() {
            return self.choose_open(job, role, cx);
        }
        if self.idle == Idle::NoJobs {
            self.idle = if can_end { Idle::Backoff } else { Idle::TooLong };
        }
        match paused_until {
            Some(at) => cx.wake(self.host.id, at),
            None => self.too_long.push((job, role)),
        }
        Ok(())
    }

    /// Gives an idle host units that it may not finish in time, if their job cannot do without it.
    /// An outlook is only a guess from the past.
    pub(in crate::engine) fn ignore_outlook_if_needed(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        for (job, role) in std::mem::take(&mut self.too_long) {
            if !self.room.has_slot() {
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
            self.room.enter(&job, cx);
            self.choose_open(job, role, cx)?;
        }
        Ok(())
    }

    /// Takes units that are for whoever asks: begun ones, then fresh ones.
    fn choose_open(
        &mut self,
        job: Job,
        role: Role,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        self.idle = Idle::NothingLeft;
        let (store, host, in_vain_max) = (self.store, &self.host, self.in_vain_max);
        let run = cx.estimates.of(job.id, job.fresh_next().unwrap_or(0), host.id);
        let wanted = self.room.count(run);
        let mut ready = ReadySearch { store, host, job: &job, wanted, in_vain_max }.run(cx)?;
        self.has_unseen |= ready.has_unseen;
        self.take(&job, std::mem::take(&mut ready.units), role, cx)?;
        let mut may_begin = self.spare.of(&job);
        if job.counts.waiting > 0 && may_begin == 0 {
            self.idle = Idle::Bounded;
        }
        if may_begin > 0 && !self.room.is_full() && job.workflow.is_dependent {
            let wanted = self.room.count(run).min(may_begin);
            let units = released::find(self.store, &job, (&self.host, wanted), cx)?;
            may_begin = units.len();
            let before = self.choices.len();
            self.take(&job, units, role, cx)?;
            self.spare.take(&job, self.choices.len() - before);
        } else if may_begin > 0 && !self.room.is_full() {
            let host = self.host.id;
            let purse =
                AllocationBudget { room: &mut self.room, may_begin, estimates: cx.estimates, host };
            let fresh = fresh::find(self.store, &job, role, purse, cx.locality)?;
            self.spare.take(&job, fresh.count());
            self.has_unseen |= fresh.has_unseen;
            if fresh.has_unseen && job.reused > 0 {
                // Skipping a long run of reused units takes many requests, which must not back off.
                cx.effects.turn(host);
            }
            self.choices.push(Choice::Fresh(job.id, fresh, role));
        }
        if may_begin > 0 {
            // A unit that breaks this host must not keep it from the others.
            ready.errored.clear();
        }
        self.fall_back(&job, ready, role, cx)?;
        self.rows.add_job(job);
        Ok(())
    }

    /// Deals with the ready units that no better host has taken.
    fn fall_back(
        &mut self,
        job: &Job,
        mut ready: Ready,
        role: Role,
        cx: &mut Context<'_>,
    ) -> Result<(), StoreError> {
        let voters = self.voters(job, role);
        voters.keep_unserved(&mut ready.last_resort, cx)?;
        voters.keep_over_limit(&mut ready.over_limit, cx)?;
        self.take(job, ready.last_resort, role, cx)?;
        self.take(job, ready.errored, role, cx)?;
        for unit in ready.over_limit {
            self.choices.push(Choice::OverLimit(unit.id));
            self.rows.add_unit(unit);
        }
        if let Some(at) = ready.ask_at {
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

    /// Whether the host is likely to end a unit of the job in time, as far as is known how long one takes.
    fn can_end(&self, job: &Job, run: Option<Span>) -> bool {
        let is_resumable = job.requirement.kind == Kind::Step;
        let within = job.policy.deadline_ms;
        run.is_none_or(|run| self.outlook.can_end(run, within, is_resumable))
    }

    fn role(&self, job: &Job, cx: &Context<'_>) -> Result<Role, StoreError> {
        let Some(plan) = job.policy.confidence.as_ref().map(Plan::new) else {
            return Ok(Role::Voter);
        };
        Ok(match (is_founding(self.store, job, cx)?, self.host.has_standing(plan.probation)) {
            (true, _) => Role::Founder,
            (false, true) => Role::Believed,
            (false, false) => Role::Newcomer,
        })
    }

    /// Takes as many of these as there is room for.
    fn take(
        &mut self,
        job: &Job,
        units: Vec<WorkUnit>,
        role: Role,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        for unit in units {
            let run = cx.estimates.of(unit.id.job, unit.id.index, self.host.id);
            if !self.room.has_room_for(run) {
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
        self.room.take(cx.estimates.of(unit.id.job, unit.id.index, self.host.id));
        let may_share = self.voters(job, role).can_share_vote(&unit, &self.host, cx)?;
        self.choices.push(Choice::Started { unit: unit.id, role, may_share });

        self.rows.add_unit_and_hosts(self.store, unit)
    }

    /// Takes units for a newcomer, who computes what has an answer: some from anywhere. They look
    /// like all others, for nobody else of the volunteer ever had them.
    fn compare(&mut self, job: &Job, cx: &mut Context<'_>) -> Result<(), StoreError> {
        let held = self.host.leases.iter().filter(|lease| lease.replica.unit.job == job.id).count();
        let wanted = self.wanted.min(PROBATION_LEASES_MAX.saturating_sub(held));
        if self.idle == Idle::NoJobs {
            self.idle = Idle::OnProbation;
        }
        let share = u64::from(job.tally.compared) * PPM;
        if wanted == 0 || share > u64::from(job.tally.leased) * u64::from(Plan::NEWCOMERS_PPM) {
            return Ok(());
        }
        let from = below(job.units_total.into(), cx.rng);
        let from = u32::try_from(from).unwrap_or(0);
        let mut units = self.store.units(job.id, from, wanted + self.in_vain_max)?;
        units.retain(|unit| {
            may_be_compared(unit)
                && unit.eligibility(&self.host) == Eligibility::New
                && !cx.repairs.contains(&unit.id)
        });
        units.truncate(wanted);
        self.take(job, units, Role::Newcomer, cx)
    }
}

/// Whether the unit has outputs to compare with, and room for another replica.
fn may_be_compared(unit: &WorkUnit) -> bool {
    let has_room = unit.copies().count() < usize::from(REPLICAS_MAX);
    match unit.state {
        UnitState::Validated { .. } | UnitState::Done { .. } => {
            has_room && unit.reused_from.is_none()
        }
        UnitState::Blocked
        | UnitState::Released
        | UnitState::Open
        | UnitState::Failed { .. }
        | UnitState::Cancelled => false,
    }
}

//! Decisions that depend on who else could compute a unit. They keep a small grid from waiting for
//! a volunteer that it does not have.

use crate::base::id::HostId;
use crate::base::time::Span;
use crate::engine::ground::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::query::has_unstarted;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;
use crate::unit::party::Parties;
use crate::unit::validate::Rule;

/// Connected hosts with a good outlook that are read to find enough parties among them.
const RELIABLE_MAX: usize = 64;

/// A host that has been away for longer is taken to be gone for good.
const ABSENCE_MAX: Span = Span::hours(30 * 24);

/// The hosts that can vote in a job.
pub(in crate::engine) struct Voters<'a> {
    pub(in crate::engine) store: &'a dyn Store,
    pub(in crate::engine) job: &'a Job,
    /// Compared answers that a host needs in order to vote.
    pub(in crate::engine) probation: u32,
}

impl Voters<'_> {
    /// Keeps the units for which no available host is better than a last resort.
    pub(in crate::engine) fn keep_unserved(
        &self,
        units: &mut Vec<WorkUnit>,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        self.remove_served(units, cx, |unit, host| {
            self.is_available(host, cx) && unit.eligibility(host) < Eligibility::LastResort
        })
    }

    /// Keeps the units that must fail: hosts reached a machine-dependent limit on them, and no
    /// other host is left to try.
    ///
    /// If as many hosts as must agree reached the limit and none finished, the limit is probably
    /// too low, and only available hosts are waited for. Otherwise a slow host must not fail a unit
    /// while a faster one is switched off, and that one is waited for until [`ABSENCE_MAX`].
    pub(in crate::engine) fn keep_over_limit(
        &self,
        units: &mut Vec<WorkUnit>,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        let answers = |unit: &WorkUnit| unit.voices().filter(|it| it.class().is_some()).count();
        units.retain(|unit| {
            let reached = unit.hosts_over_limit();
            reached > 0
                && unit.leased().next().is_none()
                && reached + answers(unit) >= Rule::of(&self.job.policy).voices_min(unit)
        });
        self.remove_served(units, cx, |unit, host| {
            let is_awaited = match answers(unit) {
                0 => self.is_available(host, cx),
                _ => cx.crowd.absence(host, cx.now) <= ABSENCE_MAX,
            };
            is_awaited && unit.eligibility(host) < Eligibility::Barred
        })
    }

    /// Whether the quorum can still be reached if `host` continues another party's checkpoint,
    /// which leaves the two of them one vote.
    pub(in crate::engine) fn can_share_vote(
        &self,
        unit: &WorkUnit,
        host: &Host,
        cx: &Context<'_>,
    ) -> Result<bool, StoreError> {
        let is_foreign = unit.checkpointed().any(|it| it.host != host.id || unit.is_shared(it));
        if !is_foreign || self.job.policy.confidence.is_some() || host.capabilities.is_browser() {
            return Ok(false);
        }
        let votes = unit.voices().filter(|replica| !replica.is_lost()).count();
        let missing = usize::from(self.job.policy.quorum).saturating_sub(votes + 1);
        let mut spare = Parties::default();
        if missing > 0 {
            self.scan(cx, |other| {
                let is_new = !unit.knows(other.party()) && !other.party().is_one_with(host.party());
                let is_present = cx.crowd.is_expected(other, self.job.policy.lease_ms, cx.now);
                if is_new && is_present && !other.keeps_failing(self.job.id) {
                    spare.add(other);
                }
                spare.count() >= missing
            })?;
        }
        Ok(spare.count() >= missing)
    }

    /// Whether enough working parties expect to finish a unit in time.
    pub(in crate::engine) fn has_reliable(
        &self,
        needed: usize,
        cx: &Context<'_>,
    ) -> Result<bool, StoreError> {
        if !has_unstarted(self.store, self.job)? && !cx.crowd.has_leases(self.job.id) {
            // Whoever they are, none of them has taken the job's last units.
            return Ok(false);
        }
        let mut reliable = Parties::default();
        let likely = |host: &HostId| {
            let run = cx.estimates.of(self.job.id, self.job.fresh_next().unwrap_or(0), *host);
            let (policy, is_step) = (self.job.policy, self.job.requirement.kind == Kind::Step);
            run.is_none_or(|run| {
                run <= policy.cpu_ms_max
                    && cx.crowd.outlook(*host).can_end(run, policy.deadline_ms, is_step)
            })
        };
        for id in cx.crowd.working().filter(likely).take(RELIABLE_MAX) {
            let host = self.store.host(id)?;
            host.iter()
                .filter(|it| self.can_vote(it) && self.is_available(it, cx))
                .for_each(|it| reliable.add(it));
            if reliable.count() >= needed {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the host works, and is connected or has been away for less than a lease.
    fn is_available(&self, host: &Host, cx: &Context<'_>) -> bool {
        !host.keeps_failing(self.job.id)
            && cx.crowd.absence(host, cx.now) <= self.job.policy.lease_ms
    }

    fn can_vote(&self, host: &Host) -> bool {
        host.is_active() && host.has_standing(self.probation) && host.fits(self.job).is_ok()
    }

    fn remove_served(
        &self,
        units: &mut Vec<WorkUnit>,
        cx: &Context<'_>,
        serves: impl Fn(&WorkUnit, &Host) -> bool,
    ) -> Result<(), StoreError> {
        if units.is_empty() {
            return Ok(());
        }
        self.scan(cx, |host| {
            units.retain(|unit| !serves(unit, host));
            units.is_empty()
        })
    }

    /// Visits the voters until `is_done` says so.
    fn scan(
        &self,
        cx: &Context<'_>,
        mut is_done: impl FnMut(&Host) -> bool,
    ) -> Result<(), StoreError> {
        for id in cx.crowd.roster() {
            let voter = self.store.host(id)?.filter(|host| self.can_vote(host));
            // Nothing waits for a tab that does not compute.
            let is_awaited = |it: &Host| !it.capabilities.is_browser() || cx.crowd.is_working(id);
            if voter.is_some_and(|host| is_awaited(&host) && is_done(&host)) {
                break;
            }
        }
        Ok(())
    }
}

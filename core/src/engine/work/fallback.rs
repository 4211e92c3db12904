//! Scheduling decisions that depend on which other hosts could compute a unit. They keep a small
//! grid from waiting for a volunteer that it does not have.

use crate::base::id::HostId;
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::query::has_unstarted;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;
use crate::unit::party::Parties;
use crate::unit::validate::Rule;

/// Maximum number of hosts read while searching for parties that can finish a unit in time.
const RELIABLE_MAX: usize = 64;

/// A host that has been absent for longer is assumed to have left permanently.
const ABSENCE_MAX: Span = Span::hours(30 * 24);

/// The hosts that can vote in a job.
pub(crate) struct Voters<'a> {
    pub(crate) store: &'a dyn Store,
    pub(crate) job: &'a Job,
    /// The number of confirmed results that a host needs before it can vote.
    pub(crate) probation: u32,
}

impl Voters<'_> {
    /// Retains the units for which no available host is better than a last resort.
    pub(crate) fn retain_unserved(
        &self,
        units: &mut Vec<WorkUnit>,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        self.remove_served(units, cx, |unit, host| {
            self.is_available(host, cx) && unit.eligibility(host) < Eligibility::LastResort
        })
    }

    /// Retains the units that must fail: hosts reached a machine-dependent limit on them, and no
    /// other host is left to try.
    ///
    /// If a quorum's worth of hosts reached the limit and none finished, the limit is probably too
    /// low, so only available hosts are waited for. If some host did finish, a slow host must not
    /// fail the unit while a faster one is switched off, so absent hosts are waited for up to
    /// [`ABSENCE_MAX`].
    pub(crate) fn retain_over_limit(
        &self,
        units: &mut Vec<WorkUnit>,
        cx: &Context<'_>,
    ) -> Result<(), StoreError> {
        let results = |unit: &WorkUnit| unit.voters().filter(|it| it.class().is_some()).count();
        units.retain(|unit| {
            let over_limit = unit.hosts_over_limit();
            over_limit > 0
                && unit.leased().next().is_none()
                && over_limit + results(unit) >= Rule::of(&self.job.policy).votes_min(unit)
        });
        self.remove_served(units, cx, |unit, host| {
            let is_awaited = match results(unit) {
                0 => self.is_available(host, cx),
                _ => cx.tracker.absence(host, cx.now) <= ABSENCE_MAX,
            };
            is_awaited && unit.eligibility(host) < Eligibility::Barred
        })
    }

    /// Whether the quorum can still be reached if `host` continues another party's checkpoint,
    /// which leaves the two of them one vote.
    pub(crate) fn can_share_vote(
        &self,
        unit: &WorkUnit,
        host: &Host,
        cx: &Context<'_>,
    ) -> Result<bool, StoreError> {
        let is_foreign = unit.checkpointed().any(|it| it.host != host.id || unit.is_shared(it));
        if !is_foreign || self.job.policy.confidence.is_some() || host.capabilities.is_browser() {
            return Ok(false);
        }
        let votes = unit.voters().filter(|replica| !replica.is_lost()).count();
        let missing = usize::from(self.job.policy.quorum).saturating_sub(votes + 1);
        let mut other_parties = Parties::default();
        if missing > 0 {
            self.scan(cx, |other| {
                let is_new = !unit.attempts().any(|it| other.shares_party_with(it))
                    && !other.party().is_same_party(host.party());
                let is_present = cx.tracker.is_expected(other, self.job.policy.lease_ms, cx.now);
                if is_new && is_present && !other.keeps_failing(self.job.id) {
                    other_parties.add(other);
                }
                other_parties.count() >= missing
            })?;
        }
        Ok(other_parties.count() >= missing)
    }

    /// Whether at least `needed` working parties expect to finish a unit in time.
    pub(crate) fn has_reliable(&self, needed: usize, cx: &Context<'_>) -> Result<bool, StoreError> {
        if !has_unstarted(self.store, self.job)? && !cx.tracker.has_leases(self.job.id) {
            // Whatever their forecasts, none of them has taken the job's last units.
            return Ok(false);
        }
        let mut reliable = Parties::default();
        let can_finish = |host: &HostId| {
            let run = cx.estimates.run_time(self.job.id, self.job.fresh_next().unwrap_or(0), *host);
            let (policy, is_step) = (self.job.policy, self.job.requirement.kind == Kind::Step);
            run.is_none_or(|run| {
                run <= policy.cpu_ms_max
                    && cx.tracker.availability(*host).can_end(run, policy.deadline_ms, is_step)
            })
        };
        for id in cx.tracker.working_for(self.job).filter(can_finish).take(RELIABLE_MAX) {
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

    /// Whether the host is healthy, and is connected or has been absent for at most one lease.
    fn is_available(&self, host: &Host, cx: &Context<'_>) -> bool {
        !host.keeps_failing(self.job.id)
            && cx.tracker.absence(host, cx.now) <= self.job.policy.lease_ms
    }

    fn can_vote(&self, host: &Host) -> bool {
        host.is_active() && host.is_trusted(self.probation) && host.fits(self.job).is_ok()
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

    /// Visits the voters until `is_done` returns true.
    fn scan(
        &self,
        cx: &Context<'_>,
        mut is_done: impl FnMut(&Host) -> bool,
    ) -> Result<(), StoreError> {
        for id in cx.tracker.roster_for(self.job) {
            let voter = self.store.host(id)?.filter(|host| self.can_vote(host));
            // No decision waits for a browser tab that is closed or paused.
            let is_awaited = |it: &Host| !it.capabilities.is_browser() || cx.tracker.is_working(id);
            if voter.is_some_and(|host| is_awaited(&host) && is_done(&host)) {
                break;
            }
        }
        Ok(())
    }
}

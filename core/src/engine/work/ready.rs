//! Finds the units of a job that were begun and want another replica, and sorts them by whether
//! one host may have them.

use crate::base::backoff::below;
use crate::base::time::{Span, Timestamp};
use crate::engine::ground::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::schedule;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;
use crate::unit::replica::Failure;

/// One search of so many looks among all units of a job, not only where most begun ones are.
const SELDOM: u64 = 16;

/// How long a unit is offered only to parties that never had it.
const HEAD_START: Span = Span::seconds(2);

/// What a search found.
#[derive(Default)]
pub(super) struct Ready {
    /// Units that the host may have now.
    pub(super) units: Vec<WorkUnit>,
    /// Units on which it had an error, the least recently tried first.
    pub(super) errored: Vec<WorkUnit>,
    /// Units for which it is the last resort.
    pub(super) last_resort: Vec<WorkUnit>,
    /// Units that it cannot have, and on which a host reached a machine-dependent limit.
    pub(super) over_limit: Vec<WorkUnit>,
    /// When the host should ask again, because time alone may change the result.
    pub(super) ask_at: Option<Timestamp>,
    /// Whether units that were not read may be of use.
    pub(super) has_unseen: bool,
}

/// One host's search in one job.
pub(super) struct ReadySearch<'a> {
    pub(super) store: &'a dyn Store,
    pub(super) host: &'a Host,
    pub(super) job: &'a Job,
    /// How many units the host has room for.
    pub(super) wanted: usize,
    /// How many rows may be read in vain before the search goes on elsewhere.
    pub(super) in_vain_max: usize,
}

impl ReadySearch<'_> {
    /// Reads the first ready units, and if those are not enough, some from elsewhere.
    pub(super) fn run(&self, cx: &mut Context<'_>) -> Result<Ready, StoreError> {
        let mut found = Ready::default();
        if let Some(next) = self.look(0, &mut found, cx)?
            && found.units.len() < self.wanted
        {
            found.has_unseen = true;
            let is_anywhere = below(SELDOM, cx.rng) == 0;
            let until = if is_anywhere { self.job.units_total } else { self.job.begun_until() };
            self.look(schedule::somewhere(next, until, cx.rng), &mut found, cx)?;
        }
        found.units.truncate(self.wanted);
        found.errored.sort_by_key(|unit| self.tried_at(unit));
        Ok(found)
    }

    /// Reads a few units, and many only if one of these was of use. Returns where to go on.
    fn look(
        &self,
        from: u32,
        found: &mut Ready,
        cx: &Context<'_>,
    ) -> Result<Option<u32>, StoreError> {
        let before = found.units.len();
        let next = self.page(from, self.in_vain_max, found, cx)?;
        let useful = found.units.len() - before;
        match next.filter(|_| (1..self.wanted).contains(&useful)) {
            Some(from) => self.page(from, self.wanted - useful + self.in_vain_max, found, cx),
            None => Ok(next),
        }
    }

    fn page(
        &self,
        from: u32,
        limit: usize,
        found: &mut Ready,
        cx: &Context<'_>,
    ) -> Result<Option<u32>, StoreError> {
        let units = self.store.units_ready(self.job.id, cx.now, from, limit)?;
        let last = units.last().filter(|_| units.len() == limit);
        let next = last.map(|unit| unit.id.index.saturating_add(1));
        for unit in units {
            let ask_at = self.sort(unit, found, cx);
            found.ask_at = found.ask_at.into_iter().chain(ask_at).min();
        }
        Ok(next)
    }

    /// Puts a unit where it belongs. Returns when the host should ask for it again.
    fn sort(&self, unit: WorkUnit, found: &mut Ready, cx: &Context<'_>) -> Option<Timestamp> {
        let ready_at = unit.ready_at?;
        // Nothing announces that another host is overdue, so that is polled, ever more rarely.
        let poll = cx.now.since(ready_at).min(cx.settings.backoff_max).max(HEAD_START);
        let poll_at = Some(cx.now.plus(poll));
        let eligibility = unit.eligibility(self.host);
        let (list, ask_at) = match eligibility {
            Eligibility::Barred => {
                unit.failed_by(Failure::Limit).next()?;
                found.over_limit.push(unit);
                return poll_at;
            }
            _ if !self.is_sooner(&unit, cx) => return poll_at,
            Eligibility::New | Eligibility::Interrupted => (&mut found.units, None),
            Eligibility::Errored => (&mut found.errored, None),
            Eligibility::LastResort => (&mut found.last_resort, poll_at),
        };
        let tried_at = self.tried_at(&unit).filter(|at| *at <= cx.now);
        let retake_at = tried_at.map_or(ready_at, |at| at.max(ready_at)).plus(HEAD_START);
        if eligibility != Eligibility::New && cx.now < retake_at {
            return Some(retake_at);
        }
        list.push(unit);
        ask_at
    }

    /// When this host last got the unit.
    fn tried_at(&self, unit: &WorkUnit) -> Option<Timestamp> {
        unit.copies().filter(|it| it.host == self.host.id).map(|it| it.leased_at).max()
    }

    /// Whether this host is likely to finish before the overtaken hosts that still compute.
    fn is_sooner(&self, unit: &WorkUnit, cx: &Context<'_>) -> bool {
        let Some(run) = cx.estimates.of(unit.id.job, unit.id.index, self.host.id) else {
            return true;
        };
        unit.leased().filter(|replica| replica.is_overtaken).all(|replica| {
            let left = cx.crowd.left(replica.host, unit.replica_id(replica.number), cx.now);
            left.is_none_or(|left| run < left)
        })
    }
}

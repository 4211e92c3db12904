//! Finds a job's *ready* units, which have started and need another replica, and classifies them by
//! one host's eligibility.

use crate::base::backoff::below;
use crate::base::time::{Span, Timestamp};
use crate::engine::state::context::Context;
use crate::host::Host;
use crate::job::Job;
use crate::schedule;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;
use crate::unit::replica::Failure;

/// One search in this many samples the whole job, not only the range that has most started units.
const FULL_RANGE_ONE_IN: u64 = 16;

/// The time for which a unit is offered only to parties that never had it.
const HEAD_START: Span = Span::seconds(2);

/// The result of a search.
#[derive(Default)]
pub(super) struct Ready {
    /// Units that the host can lease now.
    pub(super) units: Vec<WorkUnit>,
    /// Units on which the host had an error, least recently tried first.
    pub(super) errored: Vec<WorkUnit>,
    /// Units that the host should get only if no better host is available.
    pub(super) last_resort: Vec<WorkUnit>,
    /// Units that the host cannot lease, and on which some host reached a machine-dependent limit.
    pub(super) over_limit: Vec<WorkUnit>,
    /// The time at which the host should search again, because time alone may change the result.
    pub(super) retry_at: Option<Timestamp>,
    /// Whether there are unread units that might be usable.
    pub(super) is_truncated: bool,
}

/// One host's search in one job.
pub(super) struct ReadySearch<'a> {
    pub(super) store: &'a dyn Store,
    pub(super) host: &'a Host,
    pub(super) job: &'a Job,
    /// The number of units that fit into the host's lease budget.
    pub(super) limit: usize,
    /// The number of unusable rows to read before the search moves on.
    pub(super) misses_max: usize,
}

impl ReadySearch<'_> {
    /// Reads the first ready units and, if those are not enough, more from a random position.
    pub(super) fn run(&self, cx: &mut Context<'_>) -> Result<Ready, StoreError> {
        let mut ready = Ready::default();
        if let Some(next) = self.scan(0, &mut ready, cx)?
            && ready.units.len() < self.limit
        {
            ready.is_truncated = true;
            let is_full_range = below(FULL_RANGE_ONE_IN, cx.rng) == 0;
            let until = if is_full_range { self.job.units_total } else { self.job.begun_until() };
            self.scan(schedule::random_index(next, until, cx.rng), &mut ready, cx)?;
        }
        ready.units.truncate(self.limit);
        ready.errored.sort_by_key(|unit| self.tried_at(unit));
        Ok(ready)
    }

    /// Reads a small page, and a larger one only if that had a usable unit. Returns the next index.
    fn scan(
        &self,
        from: u32,
        ready: &mut Ready,
        cx: &Context<'_>,
    ) -> Result<Option<u32>, StoreError> {
        let old_count = ready.units.len();
        let next = self.read_page(from, self.misses_max, ready, cx)?;
        let useful = ready.units.len() - old_count;
        match next.filter(|_| (1..self.limit).contains(&useful)) {
            Some(from) => self.read_page(from, self.limit - useful + self.misses_max, ready, cx),
            None => Ok(next),
        }
    }

    fn read_page(
        &self,
        from: u32,
        limit: usize,
        ready: &mut Ready,
        cx: &Context<'_>,
    ) -> Result<Option<u32>, StoreError> {
        let units = self.store.units_ready(self.job.id, cx.now, from, limit)?;
        let last = units.last().filter(|_| units.len() == limit);
        let next = last.map(|unit| unit.id.index.saturating_add(1));
        for unit in units {
            let retry_at = self.classify(unit, ready, cx);
            ready.retry_at = ready.retry_at.into_iter().chain(retry_at).min();
        }
        Ok(next)
    }

    /// Adds a unit to the matching list, if any. Returns when the host should check it again.
    fn classify(&self, unit: WorkUnit, ready: &mut Ready, cx: &Context<'_>) -> Option<Timestamp> {
        let ready_at = unit.ready_at?;
        // No event announces that another host is overdue, so poll for that, with growing delays.
        let poll = cx.now.since(ready_at).min(cx.settings.backoff_max).max(HEAD_START);
        let poll_at = Some(cx.now.plus(poll));
        let eligibility = unit.eligibility(self.host);
        let (list, retry_at) = match eligibility {
            Eligibility::Barred => {
                unit.failed_by(Failure::Limit).next()?;
                ready.over_limit.push(unit);
                return poll_at;
            }
            _ if !self.would_finish_first(&unit, cx) => return poll_at,
            Eligibility::New | Eligibility::Interrupted => (&mut ready.units, None),
            Eligibility::Errored => (&mut ready.errored, None),
            Eligibility::LastResort => (&mut ready.last_resort, poll_at),
        };
        let tried_at = self.tried_at(&unit).filter(|at| *at <= cx.now);
        let retake_at = tried_at.map_or(ready_at, |at| at.max(ready_at)).plus(HEAD_START);
        if eligibility != Eligibility::New && cx.now < retake_at {
            return Some(retake_at);
        }
        list.push(unit);
        retry_at
    }

    /// The last time that this host leased the unit.
    fn tried_at(&self, unit: &WorkUnit) -> Option<Timestamp> {
        unit.attempts().filter(|it| it.host == self.host.id).map(|it| it.leased_at).max()
    }

    /// Whether this host is likely to finish before the stragglers that are computing the unit.
    fn would_finish_first(&self, unit: &WorkUnit, cx: &Context<'_>) -> bool {
        let Some(run) = cx.estimates.run_time(unit.id.job, unit.id.index, self.host.id) else {
            return true;
        };
        unit.leased().filter(|replica| replica.is_overtaken).all(|replica| {
            let left = cx.tracker.time_left(replica.host, unit.replica_id(replica.number), cx.now);
            left.is_none_or(|left| run < left)
        })
    }
}

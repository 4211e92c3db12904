//! The retention policy, which deletes old jobs to bound the coordinator's disk use.
//!
//! A job whose results were not fetched is deleted only after a warning and a grace period.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::id::JobId;
use crate::base::size::Size;
use crate::base::time::{Span, Timestamp};
use crate::job::Job;

/// Limits on the storage of ended jobs. By default, jobs are retained forever.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retention {
    /// How long a job is retained after it ends.
    pub span: Option<Span>,
    /// The total size of all jobs above which the oldest ended jobs are deleted.
    pub bytes_max: Option<u64>,
}

/// The facts about a job that retention depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held {
    /// The job's id.
    pub job: JobId,
    /// When the job ended; `None` if it is unfinished or another job needs it.
    pub ended_at: Option<Timestamp>,
    /// The job's stored size.
    pub bytes: u64,
}

/// A retention action for one job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Announce its deletion for this time, or withdraw the announcement.
    Announce(Option<Timestamp>),
    /// Delete it.
    Delete,
}

impl From<&Job> for Held {
    fn from(job: &Job) -> Self {
        let ended_at = job.ended_at.filter(|_| job.is_ended() && job.needed_by().is_none());
        Self { job: job.id, ended_at, bytes: job.stored_bytes }
    }
}

impl Retention {
    /// When a job that ended at `ended_at` reaches the age limit.
    #[must_use]
    pub fn until(&self, ended_at: Timestamp) -> Option<Timestamp> {
        self.span.map(|span| ended_at.plus(span))
    }

    /// The jobs to delete now, earliest end first. Unfinished jobs are never deleted.
    #[must_use]
    pub fn surplus(&self, mut jobs: Vec<Held>, now: Timestamp) -> Vec<JobId> {
        let mut held = jobs.iter().fold(0_u64, |sum, job| sum.saturating_add(job.bytes));
        jobs.sort_unstable_by_key(|job| (job.ended_at, job.job));
        let ended = jobs.into_iter().filter_map(|job| Some((job, job.ended_at?)));
        let should_delete = |(job, ended_at): &(Held, Timestamp)| {
            let is_old = self.until(*ended_at).is_some_and(|until| until <= now);
            let is_over_size = self.bytes_max.is_some_and(|max| held > max);
            held = held.saturating_sub(job.bytes);
            is_old || is_over_size
        };
        ended.take_while(should_delete).map(|(job, _)| job.job).collect()
    }

    /// Plans the retention actions. `jobs` must contain every job that is not deleted.
    #[must_use]
    pub fn plan(&self, jobs: &[Job], grace: Span, now: Timestamp) -> Vec<(JobId, Action)> {
        self.plan_summaries(&with_summaries(jobs), grace, now)
    }

    pub(crate) fn plan_summaries(
        &self,
        jobs: &[Job],
        grace: Span,
        now: Timestamp,
    ) -> Vec<(JobId, Action)> {
        let surplus_at = |at| -> BTreeSet<JobId> {
            self.surplus(jobs.iter().map(Held::from).collect(), at).into_iter().collect()
        };
        let (due, soon) = (surplus_at(now), surplus_at(now.plus(grace)));
        let action = |job: &Job| {
            if !soon.contains(&job.id) {
                return job.expiry.announced_for.map(|_| Action::Announce(None));
            }
            match announced_for(job, grace) {
                None if has_unfetched_results(job) => Some(Action::Announce(Some(now.plus(grace)))),
                Some(at) if has_unfetched_results(job) && now < at => None,
                Some(_) | None => due.contains(&job.id).then_some(Action::Delete),
            }
        };
        jobs.iter().filter_map(|job| Some((job.id, action(job)?))).collect()
    }

    /// The earliest time at which the job is deleted, if that is known.
    #[must_use]
    pub fn kept_until(&self, job: &Job, grace: Span, now: Timestamp) -> Option<Timestamp> {
        let by_age = Held::from(job).ended_at.and_then(|at| self.until(at));
        if !self.awaits_fetch(job) {
            return by_age;
        }
        announced_for(job, grace).or_else(|| by_age.map(|at| at.max(now.plus(grace))))
    }

    /// Whether a retention limit is set and the job has unfetched results.
    #[must_use]
    pub fn awaits_fetch(&self, job: &Job) -> bool {
        *self != Self::default() && has_unfetched_results(job)
    }

    /// The warning for a job whose unfetched results may be deleted.
    #[must_use]
    pub fn warning(&self, job: &Job, grace: Span, now: Timestamp) -> Option<String> {
        if !self.awaits_fetch(job) || job.needed_by().is_some() {
            return None;
        }
        let by_time = self.kept_until(job, grace, now).map(|at| format!("in {}", at.since(now)));
        let by_size = self.bytes_max.filter(|_| announced_for(job, grace).is_none());
        let by_size = by_size.map(|max| format!("{grace} after job storage exceeds {}", Size(max)));
        let when: Vec<String> = by_time.into_iter().chain(by_size).collect();
        let (id, when) = (job.id, when.join(", or "));
        Some(format!("the results of job {id} have not been fetched, and will be deleted {when}"))
    }
}

/// Gives each header the state of its workflow, and the bytes of the stages that are only its own.
pub(crate) fn with_summaries(jobs: &[Job]) -> Vec<Job> {
    let mut rows: BTreeMap<JobId, Job> = jobs.iter().map(|job| (job.id, job.clone())).collect();
    for header in jobs.iter().filter(|job| job.is_header()) {
        let (mut stages, mut stored_bytes) = (Vec::new(), 0_u64);
        for id in &header.workflow.stages {
            let Some(stage) = rows.get(id) else { continue };
            let is_own = stage.workflow.member_of.len() == 1;
            let members = [stage.workflow.members(), &[*id]].concat();
            stages.extend(rows.get(&stage.current_expansion().unwrap_or(*id)).cloned());
            for member in members.iter().filter(|_| is_own) {
                let bytes = rows.get_mut(member).map(|it| std::mem::take(&mut it.stored_bytes));
                stored_bytes = stored_bytes.saturating_add(bytes.unwrap_or(0));
            }
        }
        rows.insert(header.id, Job { stored_bytes, ..header.summary(&stages) });
    }
    jobs.iter().filter_map(|job| rows.remove(&job.id)).collect()
}

fn has_unfetched_results(job: &Job) -> bool {
    job.is_ended() && job.counts.done > 0 && job.expiry.fetched_end != job.ended_at
}

/// The announced time of deletion, unless the job has ended again since it was announced.
fn announced_for(job: &Job, grace: Span) -> Option<Timestamp> {
    job.expiry.announced_for.filter(|at| job.ended_at.is_some_and(|end| end.plus(grace) <= *at))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::{Counts, JobState};
    use crate::store::conformance::rows;

    const DAY: Span = Span::hours(24);

    fn info(job: u64, ended_at: Option<u64>, bytes: u64) -> Held {
        let ended_at = ended_at.map(|days| Timestamp(days * DAY.0));
        Held { job: JobId(job), ended_at, bytes }
    }

    fn surplus(retention: Retention, jobs: &[Held]) -> Vec<u64> {
        let left = retention.surplus(jobs.to_vec(), Timestamp(10 * DAY.0));
        left.into_iter().map(|job| job.0).collect()
    }

    #[test]
    fn only_jobs_past_age_limit_are_deleted() {
        let jobs =
            [info(1, Some(9), 5), info(2, Some(3), 5), info(3, None, 5), info(4, Some(2), 5)];
        let week = Retention { span: Some(Span(7 * DAY.0)), bytes_max: None };
        assert_eq!(surplus(week, &jobs), [4, 2]);
        assert_eq!(surplus(Retention::default(), &jobs), [0_u64; 0]);
    }

    fn day(number: u64) -> Timestamp {
        Timestamp(number * DAY.0)
    }

    /// Holds 100 bytes of results, and ended on day 1.
    fn finished() -> Job {
        let counts = Counts { done: 1, ..Counts::default() };
        let (state, ended_at) = (JobState::Finished, Some(day(1)));
        Job { state, ended_at, counts, stored_bytes: 100, ..rows::job(1) }
    }

    fn action(retention: Retention, job: &Job, today: u64) -> Option<Action> {
        let plan = retention.plan(std::slice::from_ref(job), Span(2 * DAY.0), day(today));
        plan.first().map(|(_, action)| *action)
    }

    #[test]
    fn unfetched_results_get_a_full_grace_period_however_old_they_are() {
        let by_size = Retention { span: None, bytes_max: Some(99) };
        for retention in [by_size, Retention { span: Some(DAY), bytes_max: None }] {
            let mut job = finished();
            assert_eq!(action(retention, &job, 50), Some(Action::Announce(Some(day(52)))));
            job.expiry.announced_for = Some(day(52));
            assert_eq!(action(retention, &job, 51), None);
            assert_eq!(action(retention, &job, 52), Some(Action::Delete));
            assert_eq!(action(Retention::default(), &job, 52), Some(Action::Announce(None)));
        }
    }

    #[test]
    fn deletion_by_age_is_announced_and_happens_on_time() {
        let (retention, mut job) =
            (Retention { span: Some(Span(9 * DAY.0)), bytes_max: None }, finished());
        assert_eq!(action(retention, &job, 7), None);
        assert_eq!(action(retention, &job, 8), Some(Action::Announce(Some(day(10)))));
        job.expiry.announced_for = Some(day(10));
        assert_eq!(action(retention, &job, 10), Some(Action::Delete));
    }

    #[test]
    fn reopening_resets_fetch_and_announcement() {
        let (retention, mut job) = (Retention { span: None, bytes_max: Some(99) }, finished());
        (job.expiry.fetched_end, job.expiry.announced_for) = (job.ended_at, Some(day(3)));
        assert_eq!(action(retention, &job, 1), Some(Action::Delete));
        job.ended_at = Some(day(4));
        assert_eq!(action(retention, &job, 4), Some(Action::Announce(Some(day(6)))));
    }

    #[test]
    fn size_limit_deletes_earliest_ended_first() {
        let jobs =
            [info(1, Some(9), 50), info(2, Some(3), 30), info(3, None, 40), info(4, Some(5), 1)];
        let within = |max| surplus(Retention { span: None, bytes_max: Some(max) }, &jobs);
        assert_eq!(within(121), [0_u64; 0]);
        assert_eq!(within(120), [2]);
        assert_eq!(within(90), [2, 4]);
        // The unfinished job is retained.
        assert_eq!(within(10), [2, 4, 1]);
    }
}

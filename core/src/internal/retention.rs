//! Lets the retention policy count uptime instead of the clock's time.

use crate::base::id::JobId;
use crate::base::time::{Span, Timestamp};
use crate::base::uptime::Uptime;
use crate::job::Job;
use crate::job::retention::{Action, Retention, with_summaries};

impl Job {
    /// The job for [`Retention`]: its times are moved, so that
    /// only uptime lies between them and `now`. `grace` is the notice before a deletion.
    #[must_use]
    pub fn in_uptime(mut self, uptime: &Uptime, grace: Span, now: Timestamp) -> Self {
        let moved = |at: Timestamp| now.minus(uptime.since(at));
        let is_fetched = self.expiry.fetched_end == self.ended_at;
        self.ended_at = self.ended_at.map(moved);
        self.expiry.fetched_end = self.ended_at.filter(|_| is_fetched);
        self.expiry.announced_for =
            self.expiry.announced_for.map(|at| moved(at.minus(grace)).plus(grace));
        self
    }
}

impl Retention {
    /// Like [`plan`](Self::plan), but jobs age only by uptime.
    #[must_use]
    pub fn plan_in_uptime(
        &self,
        jobs: &[Job],
        uptime: &Uptime,
        grace: Span,
        now: Timestamp,
    ) -> Vec<(JobId, Action)> {
        let jobs = with_summaries(jobs).into_iter().map(|job| job.in_uptime(uptime, grace, now));
        self.plan_summaries(&jobs.collect::<Vec<_>>(), grace, now)
    }
}

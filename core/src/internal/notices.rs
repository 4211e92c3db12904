//! Decides when a scientist is told about a job.
//!
//! A notice is derived from the job's state and from what was already sent, so there is no queue to
//! lose. It is sent at least once.

use crate::base::text::sanitise;
use crate::base::time::{Span, Timestamp};
use crate::job::{Job, JobState};
use crate::schedule::forecast::Wait;

/// The first and the longest delay before a failed notice is sent again.
const RETRY_MIN: Span = Span::seconds(5);
const RETRY_MAX: Span = Span::minutes(30);

/// The attempts after which a destination is given up. They take about three days.
const TRIES_MAX: u32 = 150;

/// The shortest time between two notices that the same job has stalled.
const STALL_INTERVAL: Span = Span::hours(24);

/// What a scientist is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// The job's first units have failed.
    Failing,
    /// It has been unable to continue for a while.
    Stalled,
    /// It has finished, or was cancelled.
    Ended,
}

/// What one destination has been told about one job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NoticeState {
    /// Whether it knows that the job has failed units.
    pub knows_failures: bool,
    /// Since when the job has been unable to continue.
    pub blocked_at: Option<Timestamp>,
    /// When it was last told of a stall.
    pub stall_sent_at: Option<Timestamp>,
    /// The number of failed attempts to send the notice that is due.
    pub tries: u32,
    /// When to try again.
    pub retry_at: Timestamp,
    /// Why the last attempt failed.
    pub error: String,
}

impl NoticeState {
    /// Records what the job is waiting for, if anything.
    pub fn observe(&mut self, wait: Option<&Wait>, now: Timestamp) {
        let is_expected = |it: &Wait| {
            matches!(it, Wait::Held(_) | Wait::Reusing(_) | Wait::Source(_) | Wait::Copying)
        };
        let is_blocked = wait.is_some_and(|it| !is_expected(it));
        self.blocked_at = is_blocked.then(|| self.blocked_at.unwrap_or(now));
    }

    /// The notice to send now. `job` has the totals of its stages, and counts as stalled after it
    /// has been blocked for `stall`.
    pub fn due(&mut self, job: &Job, stall: Span, now: Timestamp) -> Option<Event> {
        // After a retry, new failures are news again.
        self.knows_failures &= job.counts.failed > 0;
        let is_news = |since: Timestamp| {
            self.stall_sent_at.is_none_or(|at| at < since && now.since(at) >= STALL_INTERVAL)
        };
        let event = if job.is_ended() {
            Event::Ended
        } else if job.counts.failed > 0 && !self.knows_failures {
            Event::Failing
        } else {
            self.blocked_at.filter(|at| now.since(*at) >= stall && is_news(*at))?;
            Event::Stalled
        };
        (now >= self.retry_at).then_some(event)
    }

    /// Records an attempt to send `event`. Returns whether more notices may follow.
    pub fn record(&mut self, event: Event, result: Result<(), &str>, now: Timestamp) -> bool {
        if let Err(error) = result {
            self.retry_at = now.plus(RETRY_MIN.doubled(self.tries, RETRY_MAX));
            (self.tries, self.error) = (self.tries.saturating_add(1), sanitise(error, 300));
            return self.tries < TRIES_MAX;
        }
        (self.tries, self.error) = (0, String::new());
        match event {
            Event::Failing => self.knows_failures = true,
            Event::Stalled => self.stall_sent_at = Some(now),
            Event::Ended => return false,
        }
        true
    }
}

impl Event {
    /// The notice in one line. It quotes no host or program, and of a confidential job it has only
    /// the number.
    #[must_use]
    pub fn text(self, job: &Job) -> String {
        let id = job.id;
        if job.restrictions.is_confidential {
            return format!("There is news about job {id}: run `manyhands jobs {id}`");
        }
        // Chat services read these characters as mentions and links.
        let name = sanitise(job.workflow_name(), 80).replace(['<', '>', '&', '@', '`'], "_");
        let counts = job.visible_counts();
        let mut units =
            format!("{} of {} units done", counts.done + counts.validated, job.units_total);
        let others = [
            (counts.failed, "failed"),
            (counts.cancelled, "cancelled"),
            (counts.skipped, "skipped"),
        ];
        for (count, label) in others.into_iter().filter(|(count, _)| *count > 0) {
            units += &format!(", {count} {label}");
        }
        let causes = format!("`manyhands units {id} --summary` shows the causes");
        let (what, next) = match self {
            Self::Failing => ("has failed units", causes),
            Self::Stalled => ("has stalled", format!("`manyhands why {id}` gives the reason")),
            Self::Ended if counts.failed > 0 && job.state == JobState::Finished => {
                ("has finished with failures", causes)
            }
            Self::Ended => {
                let what = if job.is_cancelled() { "was cancelled" } else { "has finished" };
                (what, format!("`manyhands fetch {id}` gets the results"))
            }
        };
        format!("Job {id} ({name}) {what}: {units}; {next}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::JobId;
    use crate::job::Counts;
    use crate::store::conformance::rows as samples;

    const STALL: Span = Span::hours(1);

    fn job(state: JobState, failed: u32) -> Job {
        let counts = Counts { done: 7, failed, ..Counts::default() };
        let name = "<!channel> scan".to_owned();
        Job {
            state,
            counts,
            units_total: 9,
            name,
            restrictions: Default::default(),
            ..samples::job(3)
        }
    }

    /// The hours at which notices are sent during ten days, if the job waits at these hours.
    fn notices(job: &Job, wait: impl Fn(u32) -> Option<Wait>) -> Vec<(u32, Event)> {
        let mut state = NoticeState::default();
        let step = |hour: u32| {
            let now = Timestamp(Span::hours(hour).0);
            state.observe(wait(hour).as_ref(), now);
            let event = state.due(job, STALL, now)?;
            assert!(state.record(event, Ok(()), now));
            Some((hour, event))
        };
        (0..240).filter_map(step).collect()
    }

    #[test]
    fn each_event_is_sent_once() {
        let sent = notices(&job(JobState::Open, 2), |hour| (hour >= 5).then_some(Wait::NoHost));
        assert_eq!(sent, [(0, Event::Failing), (6, Event::Stalled)]);
    }

    #[test]
    fn repeated_stalls_are_sent_once_a_day_and_a_hold_is_none() {
        let open = job(JobState::Open, 0);
        assert_eq!(notices(&open, |hour| (hour % 3 > 0).then_some(Wait::NoHost)).len(), 10);
        assert_eq!(notices(&open, |_| Some(Wait::Held(JobId(3)))), []);
    }

    #[test]
    fn failed_notice_is_retried_for_days_and_then_dropped() {
        let (ended, mut state) = (job(JobState::Finished, 0), NoticeState::default());
        while let Some(event) = state.due(&ended, STALL, state.retry_at)
            && state.record(event, Err("refused"), state.retry_at)
        {
            assert_eq!(state.due(&ended, STALL, state.retry_at.minus(Span(1))), None);
        }
        assert_eq!(state.retry_at.0 / Span::hours(1).0, 71);
    }

    #[test]
    fn text_has_no_markup_and_hides_a_confidential_job() {
        let mut job = job(JobState::Finished, 2);
        let expected = "Job 3 (_!channel_ scan) has finished with failures: 7 of 9 units done, 2 \
                        failed; `manyhands units 3 --summary` shows the causes";
        assert_eq!(Event::Ended.text(&job), expected);
        job.restrictions.is_confidential = true;
        for event in [Event::Failing, Event::Stalled, Event::Ended] {
            assert_eq!(event.text(&job), "There is news about job 3: run `manyhands jobs 3`");
        }
    }
}

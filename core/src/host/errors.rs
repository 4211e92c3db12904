//! A host's recent errors, and the backoff that follows from them.
//!
//! Backoff is per job: a host that has no room for one job's input goes on computing other jobs.

use std::collections::BTreeMap;

use crate::base::id::JobId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::{Span, Timestamp};

/// How much of an error's text is kept with the host.
const MESSAGE_CHARS_MAX: usize = 400;

/// A backoff that ended so long ago is dropped with the host's next answer to any job.
const STALE: Span = Span::hours(1);

/// The errors that a host has not yet recovered from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostErrors {
    /// The last error, as one printable line.
    pub message: String,
    /// When it was reported.
    pub reported_at: Timestamp,
    /// The jobs in which the host has not answered since an error, at most [`JOBS_OPEN_MAX`].
    pub jobs: BTreeMap<JobId, Backoff>,
}

/// A host's backoff in one job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// Failed attempts in a row. Errors during a pause belong to the attempt before it.
    pub attempts: u32,
    /// When the host may get units again.
    pub retry_at: Timestamp,
}

impl HostErrors {
    /// The state after another error. The first error causes no pause; later pauses double.
    pub(crate) fn after(
        before: Option<Box<Self>>,
        job: JobId,
        message: &str,
        (pause_base, pause_max): (Span, Span),
        now: Timestamp,
    ) -> Self {
        let mut jobs = before.map(|errors| errors.jobs).unwrap_or_default();
        let backoff = jobs.entry(job).or_insert(Backoff { attempts: 0, retry_at: now });
        if backoff.retry_at <= now {
            let pause = |doublings| pause_base.doubled(doublings, pause_max);
            backoff.retry_at = now.plus(backoff.attempts.checked_sub(1).map_or(Span::ZERO, pause));
            backoff.attempts = backoff.attempts.saturating_add(1);
        }
        if jobs.len() > JOBS_OPEN_MAX {
            let oldest = jobs.iter().min_by_key(|(_, it)| it.retry_at).map(|(job, _)| *job);
            jobs.retain(|job, _| Some(*job) != oldest);
        }
        Self { message: one_line(message), reported_at: now, jobs }
    }

    /// Ends the backoff in a job after an answer. Returns whether no errors are left.
    pub(crate) fn recover(&mut self, job: JobId, now: Timestamp) -> bool {
        self.jobs.retain(|other, backoff| *other != job && now.since(backoff.retry_at) < STALE);
        self.jobs.is_empty()
    }

    /// Allows one attempt at once, when the host reconnects: it may have been repaired.
    pub(crate) fn retry_now(&mut self, now: Timestamp) {
        self.jobs.values_mut().for_each(|backoff| backoff.retry_at = backoff.retry_at.min(now));
    }

    /// When the last pause ends.
    #[must_use]
    pub fn retry_at(&self) -> Timestamp {
        self.jobs.values().map(|backoff| backoff.retry_at).max().unwrap_or(self.reported_at)
    }
}

/// A host's error as a bounded line without control characters.
pub(crate) fn one_line(message: &str) -> String {
    let printable = |letter: char| if letter.is_control() { ' ' } else { letter };
    message.chars().take(MESSAGE_CHARS_MAX).map(printable).collect()
}

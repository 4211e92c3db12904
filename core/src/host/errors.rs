//! A host's recent errors, and the backoff that follows from them.
//!
//! Backoff is per job: a host without disk space for one job's input still computes other jobs.

use std::collections::BTreeMap;

use crate::base::id::JobId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::{Span, Timestamp};

/// Starts the error of a unit that does not fit the limits of the host's owner. The host backs off
/// as after any error, but neither it nor the unit is at fault.
pub(crate) const DECLINED: &str = "declined: ";

/// Error messages are truncated to this many characters.
const MESSAGE_CHARS_MAX: usize = 400;

/// A backoff that ended this long ago is dropped with the host's next result in any job.
const STALE: Span = Span::hours(1);

/// The errors that a host has not yet recovered from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostErrors {
    /// The last error, as one printable line.
    pub message: String,
    /// When it was reported.
    pub reported_at: Timestamp,
    /// The jobs in which the host has had no result since an error; at most [`JOBS_OPEN_MAX`].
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

/// The first and the longest pause of an exponential backoff.
pub(crate) struct Pauses {
    pub(crate) base: Span,
    pub(crate) max: Span,
}

impl HostErrors {
    /// The state after another error. The first error causes no pause; later pauses double.
    pub(crate) fn with_error(
        before: Option<Box<Self>>,
        job: JobId,
        message: &str,
        pauses: &Pauses,
        now: Timestamp,
    ) -> Self {
        let mut jobs = before.map(|errors| errors.jobs).unwrap_or_default();
        let backoff = jobs.entry(job).or_insert(Backoff { attempts: 0, retry_at: now });
        if backoff.retry_at <= now {
            let pause = |doublings| pauses.base.doubled(doublings, pauses.max);
            backoff.retry_at = now.plus(backoff.attempts.checked_sub(1).map_or(Span::ZERO, pause));
            backoff.attempts = backoff.attempts.saturating_add(1);
        }
        if jobs.len() > JOBS_OPEN_MAX {
            let oldest = jobs.iter().min_by_key(|(_, it)| it.retry_at).map(|(job, _)| *job);
            jobs.retain(|job, _| Some(*job) != oldest);
        }
        Self { message: one_line(message), reported_at: now, jobs }
    }

    /// Ends the backoff in a job after a result. Returns whether no errors are left.
    pub(crate) fn recover(&mut self, job: JobId, now: Timestamp) -> bool {
        self.jobs.retain(|other, backoff| *other != job && now.since(backoff.retry_at) < STALE);
        self.jobs.is_empty()
    }

    /// Allows an immediate attempt when the host reconnects, since it may have been repaired.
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

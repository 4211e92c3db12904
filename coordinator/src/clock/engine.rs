//! The engine's clock: the system time, except that it never runs backwards.
//!
//! The engine stores deadlines and retry times as instants. If its clock were set back by a day,
//! they would all wait for a day. So after such a step this clock keeps running, a little slower
//! than real time, until the system time has caught up.

use std::sync::Mutex;
use std::time::Instant;

use manyhands_core::base::limits::{JOBS_OPEN_MAX, PAGE_MAX};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::store::{Store, StoreError};

use crate::sync::lock;

/// Speed of the clock while it is ahead of the system time.
const SLEW_PERCENT: u64 = 90;
/// Retries are never scheduled this far ahead, so a later one proves that the clock was set back.
const RETRY_AHEAD_MAX: Span = Span::minutes(30);

/// The last external time that the clock adopted, and when it did.
static ANCHOR: Mutex<Option<(Timestamp, Instant)>> = Mutex::new(None);

pub(crate) fn now() -> Timestamp {
    at_least(super::now())
}

/// Converts an instant of the system clock, such as the expiry of a new invite.
pub(crate) fn from_system(at: Timestamp) -> Timestamp {
    let mut anchor = lock(&ANCHOR);
    let system = super::now();
    at.plus(advance(&mut anchor, system, Instant::now()).since(system))
}

/// Continues from the latest time in the store. A coordinator that starts without open jobs
/// returns to the system time.
pub(crate) fn resume(store: &dyn Store) -> Result<(), StoreError> {
    let jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    let Some(submitted_at) = jobs.iter().map(|job| job.submitted_at).max() else { return Ok(()) };
    let mut latest = submitted_at.max(super::now());
    let mut page = store.hosts(None, PAGE_MAX)?;
    while let Some(last) = page.last() {
        latest = page.iter().map(|host| host.seen_at).fold(latest, Timestamp::max);
        page = store.hosts(Some(last.id), PAGE_MAX)?;
    }
    while let Some(ready_at) = store.next_ready_at(latest.plus(RETRY_AHEAD_MAX))? {
        latest = ready_at;
    }
    let ahead = at_least(latest).since(super::now());
    if ahead > Span::minutes(1) {
        tracing::warn!(%ahead, "the system clock was set back: using the last recorded time");
    }
    Ok(())
}

fn at_least(time: Timestamp) -> Timestamp {
    advance(&mut lock(&ANCHOR), time, Instant::now())
}

fn advance(anchor: &mut Option<(Timestamp, Instant)>, time: Timestamp, now: Instant) -> Timestamp {
    if let Some((base, since)) = *anchor {
        let elapsed_ms = u64::try_from(now.duration_since(since).as_millis()).unwrap_or(0);
        let slewed = base.plus(Span(elapsed_ms.saturating_mul(SLEW_PERCENT) / 100));
        if slewed >= time {
            return slewed;
        }
    }
    *anchor = Some((time, now));
    time
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn follows_forward_steps_and_slews_after_backward_steps() {
        let (mut anchor, start) = (None, Instant::now());
        let readings = [(0, 1_000), (100, 9_000), (200, 8_100), (1_100, 9_000), (20_100, 28_000)];
        let times = readings.map(|(ms, system)| {
            advance(&mut anchor, Timestamp(system), start + Duration::from_millis(ms)).0
        });
        assert_eq!(times, [1_000, 9_000, 9_090, 9_900, 28_000]);
    }
}

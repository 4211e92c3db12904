//! The engine's clock: a [`SteadyClock`] on the system's clocks.

use std::sync::{LazyLock, Mutex};
use std::time::{Instant, SystemTime};

use manyhands_core::base::limits::{JOBS_OPEN_MAX, PAGE_MAX};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::SteadyClock;
use manyhands_core::store::{Store, StoreError};

use crate::sync::lock;

/// Retries are never scheduled this far ahead, so a later one proves that the clock was set back.
const RETRY_AHEAD_MAX: Span = Span::minutes(30);

static CLOCK: Mutex<SteadyClock> = Mutex::new(SteadyClock::NEW);

pub(crate) fn now() -> Timestamp {
    readings().0
}

/// The engine's time, for the file timestamps that decide when a blob is removed.
pub(crate) fn file_time() -> SystemTime {
    match readings() {
        // This is finer than a millisecond.
        (engine, system) if engine == system => super::system_time(),
        (engine, _) => super::to_file_time(engine),
    }
}

/// The engine's time and the system time, at the same moment.
fn readings() -> (Timestamp, Timestamp) {
    let (mut clock, system) = (lock(&CLOCK), super::now());
    (clock.read(system, monotonic()), system)
}

/// Time that no change of the system clock affects.
pub(crate) fn monotonic() -> Span {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    Span(u64::try_from(START.elapsed().as_millis()).unwrap_or(u64::MAX))
}

/// Converts an instant of the system clock, such as the expiry of a new invite.
pub(crate) fn from_system(at: Timestamp) -> Timestamp {
    let (engine, system) = readings();
    at.plus(engine.since(system)).minus(system.since(engine))
}

/// Converts an instant of the engine's clock, for display. The last instant means never.
pub(crate) fn to_system(at: Timestamp) -> Timestamp {
    let (engine, system) = readings();
    if at.0 == u64::MAX { at } else { at.plus(system.since(engine)).minus(engine.since(system)) }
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
    let mut clock = lock(&CLOCK);
    clock.advance_to(latest, monotonic());
    let ahead = latest.since(super::now());
    if ahead > Span::minutes(1) {
        tracing::warn!(%ahead, "the system clock was set back: using the last recorded time");
    }
    Ok(())
}

//! The link to a coordinator: one task that finds it, enrols, opens the stream and reconnects.
//!
//! The task reports to the agent through [`LinkEvent`]s, and decides only when to reconnect. The
//! backoff grows with each failure. It is jittered and starts higher on larger grids, so that hosts
//! do not all return together after an outage. During the backoff, the task searches for a new
//! address of the coordinator.

mod finder;
mod lan;
mod session;

use manyhands_core::base::time::Span;
use manyhands_core::worker::retry::Retry;
use manyhands_core::worker::search_schedule::SearchSchedule;
use tokio::sync::mpsc;
use tokio::time::Instant;

pub(crate) use self::finder::{Finder, read_coordinators};
pub use self::session::SessionError;
pub(crate) use self::session::{Attached, Dialer, LinkEvent};
use crate::clock;

/// A session that lasts this long resets the backoff.
const STABLE_AFTER: Span = Span::minutes(1);

/// So does one that transfers this much, since a line that drops often still delivers a large file.
const PROGRESS_BYTES_MIN: u64 = 1 << 20;

/// Limits on a retry delay that the coordinator requests.
const PUSHBACK_MIN: Span = Span::seconds(1);
const PUSHBACK_MAX: Span = Span::hours(24);

/// Keeps a stream open until the receiver of `events` is dropped.
pub(crate) async fn run(mut dialer: Dialer, events: mpsc::Sender<LinkEvent>) {
    let mut rng = clock::seeded_rng();
    let mut retry = Retry::default();
    let mut search_schedule = SearchSchedule::default();
    let mut enrolled = false;
    loop {
        let (started_at, bytes_before) = (Instant::now(), dialer.cache.transferred_bytes());
        let Err(error) = session::run(&mut dialer, &mut enrolled, &mut retry, &events).await else {
            return;
        };
        let has_progressed = dialer.attached.send_replace(None).is_some()
            && dialer.cache.transferred_bytes().saturating_sub(bytes_before) >= PROGRESS_BYTES_MIN;
        if error.is_unknown_host() {
            enrolled = false;
        }
        if has_progressed || started_at.elapsed() >= clock::duration(STABLE_AFTER) {
            retry.worked();
            search_schedule = SearchSchedule::default();
        }
        let may_have_moved = error.suggests_move();
        let delay = match error.retry_delay() {
            Some(pushback) => Span(pushback.0.clamp(PUSHBACK_MIN.0, PUSHBACK_MAX.0)),
            None => retry.failed(&mut rng),
        };
        tracing::info!(%delay, reason = %error, "no connection to the coordinator; retrying");
        if events.send(LinkEvent::Detached(error)).await.is_err() {
            return;
        }
        tokio::select! {
            () = tokio::time::sleep(clock::duration(delay)) => {}
            () = events.closed() => return,
            () = dialer.finder.search(&mut search_schedule, &mut rng), if may_have_moved => {
                let delay = retry.heard(&mut rng);
                tracing::info!(%delay, "found a possible new address of the coordinator");
                tokio::time::sleep(clock::duration(delay)).await;
            }
        }
    }
}

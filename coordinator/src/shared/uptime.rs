//! Tracks the time that this coordinator has seen pass, continuing from the stored record.

use std::sync::Mutex;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::Uptime;
use manyhands_core::store::StoreError;
use manyhands_store::SqlStore;

use crate::clock;
use crate::storage::references::all_jobs;
use crate::sync::lock;

/// The uptime, and the monotonic time of its last update.
#[derive(Debug)]
pub(crate) struct UptimeTracker(Mutex<(Uptime, Span)>);

impl UptimeTracker {
    /// Without a record, the time up to the last change of a job counts as uptime.
    pub(crate) fn load(store: &SqlStore) -> Result<Self, StoreError> {
        let uptime = match store.uptime()? {
            Some(uptime) => uptime,
            None => {
                let times =
                    all_jobs(store)?.into_iter().map(|it| it.ended_at.unwrap_or(it.submitted_at));
                Uptime(times.max().map(|last| (Timestamp(0), last)).into_iter().collect())
            }
        };
        Ok(Self(Mutex::new((uptime, clock::engine::monotonic()))))
    }

    /// Calls `read` with the current uptime and the engine's time.
    pub(crate) fn with<T>(&self, read: impl FnOnce(&Uptime, Timestamp) -> T) -> T {
        let (uptime, updated_at) = &mut *lock(&self.0);
        let (now, monotonic) = (clock::engine::now(), clock::engine::monotonic());
        uptime.record(now, Span(monotonic.0.saturating_sub(updated_at.0)));
        *updated_at = monotonic;
        read(uptime, now)
    }
}

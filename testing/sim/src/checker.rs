//! Checks the store's invariants and the coordinator's alarm during a run.

use manyhands_core::base::time::Timestamp;
use manyhands_core::store::invariant::{self, Violation};
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::store::{Store as _, StoreError};

/// A failed check.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// The store violates an invariant.
    #[error(transparent)]
    Invariant(#[from] Violation),
    /// The store could not be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The coordinator's alarm is unset or too late for the next deadline.
    #[error("a deadline at {due_at:?} would be missed: the coordinator's alarm is {alarm_at:?}")]
    NoAlarm {
        /// The next deadline.
        due_at: Timestamp,
        /// The time that the alarm is set to.
        alarm_at: Option<Timestamp>,
    },
}

/// Checks a store periodically, including the changes since the previous check.
#[derive(Debug)]
pub struct Checker {
    interval: u64,
    next_at: u64,
    previous: MemoryStore,
    /// The number of checks so far.
    pub checks: u64,
}

impl Checker {
    /// Creates a checker that runs every `interval` commands. 0 disables periodic checks.
    #[must_use]
    pub fn new(interval: u32) -> Self {
        let interval = interval.into();
        Self { interval, next_at: interval, previous: MemoryStore::new(), checks: 0 }
    }

    /// Discards the previous snapshot, so that the store may be restored from a backup.
    pub fn forget_history(&mut self) {
        self.previous = MemoryStore::new();
    }

    /// Checks the store if the interval has passed. `commands` is the total number executed.
    ///
    /// # Errors
    /// The first violated invariant.
    pub fn check_if_due(&mut self, store: &MemoryStore, commands: u64) -> Result<(), CheckError> {
        if self.interval == 0 || commands < self.next_at {
            return Ok(());
        }
        self.next_at = commands + self.interval;
        self.check_now(store)
    }

    /// Checks the store.
    ///
    /// # Errors
    /// The first violated invariant.
    pub fn check_now(&mut self, store: &MemoryStore) -> Result<(), CheckError> {
        self.checks += 1;
        invariant::check(store)?;
        if self.interval > 0 {
            invariant::check_step(&self.previous, store)?;
            self.previous = store.clone();
        }
        Ok(())
    }
}

/// Checks that a running coordinator's alarm is set no later than its next deadline.
///
/// # Errors
/// If the deadline would be missed.
pub fn check_alarm(
    store: &MemoryStore,
    alarm_at: Option<Timestamp>,
    now: Timestamp,
) -> Result<(), CheckError> {
    let times = [store.next_deadline_at()?, store.next_ready_at(now)?];
    let Some(due_at) = times.into_iter().flatten().min() else { return Ok(()) };
    if alarm_at.is_some_and(|alarm_at| alarm_at <= due_at.max(now)) {
        return Ok(());
    }
    Err(CheckError::NoAlarm { due_at, alarm_at })
}

//! Scientists' resource usage, and the quotas that can block their jobs.

use crate::account::Account;
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::job::Job;
use crate::schedule::forecast::Wait;
use crate::store::{Store, StoreError};

/// A scientist's account and current usage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scientist {
    /// The scientist's identity and quota.
    pub account: Account,
    /// The number of their open jobs.
    pub jobs_open: u32,
    /// The number of units in progress in those jobs.
    pub units_begun: u32,
    /// The total size of all their jobs, in bytes.
    pub stored_bytes: u64,
}

/// The number of units in progress in these jobs.
pub fn units_in_progress<'a>(jobs: impl IntoIterator<Item = &'a Job>) -> u32 {
    jobs.into_iter().fold(0, |sum, job| sum.saturating_add(job.counts.open))
}

/// Returns [`Wait::Stored`] if the scientist exceeds their storage quota, which stops new leases.
///
/// # Errors
/// If the store fails.
pub fn storage_wait(store: &dyn Store, account: &Account) -> Result<Option<Wait>, StoreError> {
    let Some(max) = account.quota().stored_bytes_max else { return Ok(None) };
    let held = store.stored_bytes(&account.key)?;
    Ok((held > max).then_some(Wait::Stored { held, max }))
}

/// Returns the quota of its scientist that blocks `job`, if any. `open` lists all open jobs.
///
/// # Errors
/// If the store fails.
pub fn quota_wait(store: &dyn Store, job: &Job, open: &[Job]) -> Result<Option<Wait>, StoreError> {
    let Some(account) = store.account(&job.submitter)? else { return Ok(None) };
    let units_max = account.quota().units_max.filter(|_| job.counts.waiting > 0);
    match (storage_wait(store, &account)?, units_max) {
        (None, Some(max)) => {
            let jobs = open.iter().filter(|other| other.submitter == job.submitter);
            let begun = units_in_progress(jobs.filter(|other| other.held_at.is_none()));
            // A job with units in progress is not blocked.
            Ok((begun >= max && job.counts.open == 0).then_some(Wait::Units { begun, max }))
        }
        (wait, _) => Ok(wait),
    }
}

/// Reads a page of scientists, ordered by key.
pub(super) fn page(
    store: &dyn Store,
    after: Option<&Key>,
    limit: usize,
) -> Result<Vec<Scientist>, StoreError> {
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    let scientist = |account: Account| {
        let jobs: Vec<&Job> = open.iter().filter(|job| job.submitter == account.key).collect();
        let jobs_open = u32::try_from(jobs.len()).unwrap_or(u32::MAX);
        let stored_bytes = store.stored_bytes(&account.key)?;
        Ok(Scientist { jobs_open, units_begun: units_in_progress(jobs), stored_bytes, account })
    };
    store.accounts(after, limit)?.into_iter().map(scientist).collect()
}

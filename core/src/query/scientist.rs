//! What the operator sees of scientists, and why their jobs may stand still.

use crate::account::Account;
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::job::Job;
use crate::schedule::forecast::Wait;
use crate::store::{Store, StoreError};

/// A scientist, and what they have now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scientist {
    /// Who they are, and what they may have.
    pub account: Account,
    /// How many of their jobs are open.
    pub jobs_open: u32,
    /// How many units of these are under way.
    pub units_begun: u32,
    /// How many bytes all their jobs hold.
    pub stored_bytes: u64,
}

/// How many units of these jobs are under way.
pub fn begun<'a>(jobs: impl IntoIterator<Item = &'a Job>) -> u32 {
    jobs.into_iter().fold(0, |sum, job| sum.saturating_add(job.counts.open))
}

/// Whether no further unit of a scientist's jobs is handed out, since their results are more than they may have.
///
/// # Errors
/// If the store fails.
pub fn overfull(store: &dyn Store, account: &Account) -> Result<Option<Wait>, StoreError> {
    let Some(max) = account.terms.stored_bytes_max else { return Ok(None) };
    let held = store.stored_bytes(&account.key)?;
    Ok((held > max).then_some(Wait::Stored { held, max }))
}

/// What the operator's bounds for its scientist make a job wait for, beside all that are open.
///
/// # Errors
/// If the store fails.
pub fn bounded(store: &dyn Store, job: &Job, open: &[Job]) -> Result<Option<Wait>, StoreError> {
    let Some(account) = store.account(&job.submitter)? else { return Ok(None) };
    let units_max = account.terms.units_max.filter(|_| job.counts.waiting > 0);
    match (overfull(store, &account)?, units_max) {
        (None, Some(max)) => {
            let own = open.iter().filter(|other| other.submitter == job.submitter);
            let begun = begun(own.filter(|other| other.held_at.is_none()));
            // A job that has units under way goes on.
            Ok((begun >= max && job.counts.open == 0).then_some(Wait::Units { begun, max }))
        }
        (overfull, _) => Ok(overfull),
    }
}

/// Scientists by their keys.
pub(super) fn page(
    store: &dyn Store,
    after: Option<&Key>,
    limit: usize,
) -> Result<Vec<Scientist>, StoreError> {
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    let scientist = |account: Account| {
        let own: Vec<&Job> = open.iter().filter(|job| job.submitter == account.key).collect();
        let jobs_open = u32::try_from(own.len()).unwrap_or(u32::MAX);
        let stored_bytes = store.stored_bytes(&account.key)?;
        Ok(Scientist { jobs_open, units_begun: begun(own), stored_bytes, account })
    };
    store.accounts(after, limit)?.into_iter().map(scientist).collect()
}

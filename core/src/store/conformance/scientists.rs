//! Conformance cases for accounts, invites, the audit log and storage totals.

#[doc(hidden)]
pub use audit_log_is_paged_newest_first as acts_are_paged_from_the_newest;

use super::Fixture;
use super::rows::{account, invites, job, key, log_entry};
use crate::account::Account;
use crate::account::quota::Quota;
use crate::internal::AppendAuditLog;
use crate::job::{Job, JobState};
use crate::store::{StoreError, Write};

type Outcome = Result<(), StoreError>;

/// Accounts are paged by key, regardless of write order.
pub fn accounts_are_paged_by_key(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    assert_eq!(store.accounts(None, 9)?, []);
    let mut all: Vec<Account> = (1..6).map(account).collect();
    all[3].set_quota(Quota::default());
    store.apply(all.iter().cloned().map(Write::PutAccount).collect())?;
    all.sort_by_key(|account| account.key);
    assert_eq!(store.accounts(None, 9)?, all);
    assert_eq!(store.accounts(None, 2)?, all[..2]);
    assert_eq!(store.accounts(Some(&all[1].key), 2)?, all[2..4]);
    assert_eq!(store.accounts(Some(&all[4].key), 2)?, []);
    Ok(())
}

/// Invites are paged by token digest, regardless of write order.
pub fn invites_are_paged(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let mut all = invites();
    store.apply(all.iter().cloned().map(Write::PutInvite).collect())?;
    all.sort_by_key(|invite| invite.token);
    assert_eq!(store.invites(None, 9)?, all);
    assert_eq!(store.invites(Some(&all[0].token), 1)?, all[1..2]);
    assert_eq!(store.invites(Some(&all[2].token), 1)?, []);
    Ok(())
}

/// The audit log is paged newest first.
pub fn audit_log_is_paged_newest_first(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    store.apply((1..5).map(|number| AppendAuditLog(log_entry(number))).collect())?;
    assert_eq!(store.last_ids()?.audit_log_entry(), 4);
    assert_eq!(store.audit_log(None, 2)?, [log_entry(4), log_entry(3)]);
    assert_eq!(store.audit_log(Some(3), 9)?, [log_entry(2), log_entry(1)]);
    Ok(())
}

/// The total covers the current size of all of a submitter's jobs, in any state.
pub fn stored_bytes_are_summed_by_submitter(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let put_job = |id, submitter, stored_bytes| {
        Write::PutJob(Box::new(Job { submitter: key(submitter), stored_bytes, ..job(id) }))
    };
    store.apply(vec![put_job(1, 5, 100), put_job(2, 6, 7), put_job(3, 5, 20)])?;
    assert_eq!([5, 6, 7].map(|id| store.stored_bytes(&key(id)).ok()), [120, 7, 0].map(Some));
    let ended = Job { submitter: key(5), stored_bytes: 1, state: JobState::Finished, ..job(1) };
    store.apply(vec![Write::PutJob(Box::new(ended))])?;
    assert_eq!(store.stored_bytes(&key(5))?, 21);
    Ok(())
}

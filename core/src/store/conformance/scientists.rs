//! The cases about scientists and what they have.

use super::Fixture;
use super::rows::{account, act, invites, job, key};
use crate::account::Account;
use crate::account::quota::Quota;
use crate::job::{Job, JobState};
use crate::store::{StoreError, Write};

type Outcome = Result<(), StoreError>;

/// Pages of scientists, whatever the order of writing.
pub fn accounts_are_paged_by_key(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    assert_eq!(store.accounts(None, 9)?, []);
    let mut all: Vec<Account> = (1..6).map(account).collect();
    all[3].terms = Quota::default();
    store.apply(all.iter().cloned().map(Write::PutAccount).collect())?;
    all.sort_by_key(|account| account.key);
    assert_eq!(store.accounts(None, 9)?, all);
    assert_eq!(store.accounts(None, 2)?, all[..2]);
    assert_eq!(store.accounts(Some(&all[1].key), 2)?, all[2..4]);
    assert_eq!(store.accounts(Some(&all[4].key), 2)?, []);
    Ok(())
}

/// Pages of invites, whatever the order of writing.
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

/// What was decided last comes first.
pub fn acts_are_paged_from_the_newest(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    store.apply((1..5).map(|number| Write::KeepAct(act(number))).collect())?;
    assert_eq!(store.last_ids()?.act, 4);
    assert_eq!(store.acts(None, 2)?, [act(4), act(3)]);
    assert_eq!(store.acts(Some(3), 9)?, [act(2), act(1)]);
    Ok(())
}

/// Of all jobs of a submitter, whatever became of them, as they are now.
pub fn stored_bytes_are_summed_by_submitter(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let holds = |id, submitter, stored_bytes| {
        Write::PutJob(Box::new(Job { submitter: key(submitter), stored_bytes, ..job(id) }))
    };
    store.apply(vec![holds(1, 5, 100), holds(2, 6, 7), holds(3, 5, 20)])?;
    assert_eq!([5, 6, 7].map(|by| store.stored_bytes(&key(by)).ok()), [120, 7, 0].map(Some));
    let ended = Job { submitter: key(5), stored_bytes: 1, state: JobState::Finished, ..job(1) };
    store.apply(vec![Write::PutJob(Box::new(ended))])?;
    assert_eq!(store.stored_bytes(&key(5))?, 21);
    Ok(())
}

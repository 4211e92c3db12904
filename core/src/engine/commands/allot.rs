//! The operator says what a scientist may have.

use crate::account::Account;
use crate::account::quota::{Change, Quota};
use crate::api::command::Allot;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::ground::check;
use crate::engine::ground::context::{Context, Decision};
use crate::job::Job;
use crate::schedule::share::SHARE_MAX;
use crate::store::{Store, StoreError, Write};

pub(in crate::engine) struct Loaded {
    account: Option<Account>,
    /// Their open jobs.
    jobs: Vec<Job>,
}

pub(in crate::engine) fn load(store: &dyn Store, allot: &Allot) -> Result<Loaded, StoreError> {
    let mut jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    jobs.retain(|job| job.submitter == allot.scientist);
    Ok(Loaded { account: store.account(&allot.scientist)?, jobs })
}

pub(in crate::engine) fn decide(loaded: Loaded, allot: &Allot, cx: &mut Context<'_>) -> Decision {
    let Some(account) = loaded.account else {
        return Decision::refuse(Refusal::UnknownScientist(allot.scientist));
    };
    let terms = match changed(account.terms, &allot.changes) {
        Ok(terms) => terms,
        Err(refusal) => return Decision::refuse(refusal),
    };
    if terms == account.terms {
        return Decision { reply: Reply::Allotted(terms), writes: Vec::new() };
    }
    // There may be room now for what was held back, and nobody else tells the hosts that wait.
    for job in &loaded.jobs {
        cx.effects.work_ready(job.id, job.counts.waiting.saturating_add(job.counts.open));
    }
    let writes = vec![Write::PutAccount(Account { terms, ..account })];
    Decision { reply: Reply::Allotted(terms), writes }
}

fn changed(terms: Quota, changes: &[Change]) -> Result<Quota, Refusal> {
    check::batch("changes", changes.len())?;
    changes.iter().copied().try_fold(terms, Quota::with)
}

impl Quota {
    /// These terms with a change.
    ///
    /// # Errors
    /// If a value is out of its bounds.
    pub fn with(self, change: Change) -> Result<Self, Refusal> {
        Ok(match change {
            Change::Share(share) if share > SHARE_MAX => {
                let (value, max) = (share.into(), SHARE_MAX.into());
                return Err(Refusal::OutOfBounds { field: "share", value, min: 0, max });
            }
            Change::Share(share) => Self { share, ..self },
            Change::JobsMax(jobs_max) => Self { jobs_max, ..self },
            Change::UnitsMax(units_max) => Self { units_max, ..self },
            Change::StoredBytesMax(stored_bytes_max) => Self { stored_bytes_max, ..self },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_leaves_the_rest_as_it_was() {
        let terms = Quota::default().with(Change::JobsMax(Some(3))).unwrap();
        let terms = terms.with(Change::Share(0)).unwrap();
        assert_eq!(terms, Quota { share: 0, jobs_max: Some(3), ..Quota::default() });
        assert_eq!(terms.with(Change::JobsMax(None)).unwrap().jobs_max, None);
        let error = terms.with(Change::Share(SHARE_MAX + 1)).unwrap_err();
        assert_eq!(error.to_string(), "share is 1000001; it must be between 0 and 1000000");
    }
}

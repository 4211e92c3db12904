//! Changes a scientist's quota.

use crate::account::Account;
use crate::account::quota::{Change, Quota};
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::internal::SetQuota;
use crate::job::Job;
use crate::schedule::share::SHARE_MAX;
use crate::store::{Store, StoreError, Write};

pub(crate) struct Loaded {
    account: Option<Account>,
    /// The scientist's open jobs.
    jobs: Vec<Job>,
}

pub(crate) fn load(store: &dyn Store, allot: &SetQuota) -> Result<Loaded, StoreError> {
    let mut jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    jobs.retain(|job| job.submitter == allot.scientist);
    Ok(Loaded { account: store.account(&allot.scientist)?, jobs })
}

pub(crate) fn decide(loaded: Loaded, allot: &SetQuota, cx: &mut Context<'_>) -> Decision {
    let Some(account) = loaded.account else {
        return Decision::refuse(Refusal::UnknownScientist(allot.scientist));
    };
    let quota = match apply_changes(account.quota(), &allot.changes) {
        Ok(quota) => quota,
        Err(refusal) => return Decision::refuse(refusal),
    };
    if quota == account.quota() {
        return Decision::reply_only(Reply::Allotted(quota));
    }
    // The new quota may unblock work, and no other event would announce it to waiting hosts.
    for job in &loaded.jobs {
        cx.effects.work_ready(job.id, job.counts.waiting.saturating_add(job.counts.open));
    }
    let writes = vec![Write::PutAccount(Account { terms: quota, ..account })];
    Decision { reply: Reply::Allotted(quota), writes }
}

fn apply_changes(quota: Quota, changes: &[Change]) -> Result<Quota, Refusal> {
    check::batch("changes", changes.len())?;
    changes.iter().copied().try_fold(quota, Quota::with)
}

impl Quota {
    /// Returns this quota with one change applied.
    ///
    /// # Errors
    /// If the new value is out of range.
    pub fn with(self, change: Change) -> Result<Self, Refusal> {
        Ok(match change {
            Change::Share(share) if share > SHARE_MAX => {
                let value = share.into();
                let max = SHARE_MAX.into();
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
    fn change_affects_only_its_own_field() {
        let quota = Quota::default().with(Change::JobsMax(Some(3))).unwrap();
        let quota = quota.with(Change::Share(0)).unwrap();
        assert_eq!(quota, Quota { share: 0, jobs_max: Some(3), ..Quota::default() });
        assert_eq!(quota.with(Change::JobsMax(None)).unwrap().jobs_max, None);
        let error = quota.with(Change::Share(SHARE_MAX + 1)).unwrap_err();
        assert_eq!(error.to_string(), "share is 1000001; it must be between 0 and 1000000");
    }
}

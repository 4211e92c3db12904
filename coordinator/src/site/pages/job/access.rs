//! The job that a request is about, and what the visitor may do with it.

use manyhands_core::account::rank::Rank;
use manyhands_core::base::id::JobId;
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use tonic::Status;

use crate::community::papers;
use crate::site::visit::Visit;

/// See the module.
pub(super) struct Access {
    pub(super) job: Job,
    pub(super) is_own: bool,
    pub(super) is_published: bool,
}

impl Access {
    pub(super) async fn of(v: &Visit) -> Result<Self, Status> {
        let id = JobId(v.id("job")?);
        let job = v.grid(move |store| store.job(id)).await?;
        let job = job.filter(|job| job.deleted_at.is_none()).ok_or_else(|| v.missing())?;
        let is_published = v.community(move |db| papers::published(db, &[id])).await?.contains(&id);
        Ok(Self {
            is_own: v.account().is_some_and(|account| account.key == job.submitter),
            is_published,
            job,
        })
    }

    /// The job, for who may see its results.
    pub(super) async fn readable(v: &Visit) -> Result<Job, Status> {
        let access = Self::of(v).await?;
        v.require(access.may_read(v))?;
        Ok(access.job)
    }

    pub(super) fn may_read(&self, v: &Visit) -> bool {
        self.is_published || self.is_own || v.may(Rank::Own)
    }

    pub(super) fn may_decide(&self, v: &Visit) -> bool {
        self.is_own || v.may(Rank::Operate)
    }
}

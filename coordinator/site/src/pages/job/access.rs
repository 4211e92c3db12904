//! Loads the job that a request specifies, and checks the visitor's permissions for it.

use manyhands_core::base::id::JobId;
use manyhands_core::internal::access::{Object, rules};
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::{Store, StoreError};
use tonic::Status;

use crate::Context;
use crate::community::papers;

pub(super) struct Access {
    pub(super) job: Job,
    /// The job whose results it shows: a workflow's last stage, or else itself.
    pub(super) results: Job,
    pub(super) is_submitter: bool,
    pub(super) is_published: bool,
}

impl Access {
    /// Fails unless the route's rule allows the visitor this job.
    pub(super) async fn load(cx: &Context) -> Result<Self, Status> {
        let id = JobId(cx.id("job")?);
        let job = cx.site.read_store(move |store| store.job(id)).await?;
        let job = job.filter(|job| job.deleted_at.is_none()).ok_or_else(|| cx.not_found())?;
        let row = job.clone();
        let (results, ids) = cx.site.read_store(move |store| owners(store, row)).await?;
        let published = cx.site.community.read(move |db| papers::published(db, &ids)).await?;
        let is_submitter = cx.may_use(rules::OWN_JOB, Object::Job(&job));
        let access = Self { is_submitter, is_published: !published.is_empty(), job, results };
        if !cx.may_see(&access.job) {
            return Err(cx.not_found());
        }
        cx.check(access.object())?;
        Ok(access)
    }

    fn object(&self) -> Object<'_> {
        if self.is_published { Object::PublishedJob(&self.job) } else { Object::Job(&self.job) }
    }

    pub(super) fn may_read(&self, cx: &Context) -> bool {
        cx.may_use(rules::VIEW_RESULTS, self.object())
    }

    /// Whether the visitor may see the units' costs and logs. Publishing does not extend to those.
    pub(super) fn may_inspect(&self, cx: &Context) -> bool {
        cx.may_use(rules::FETCH_RESULTS, Object::Job(&self.job))
    }

    pub(super) fn may_manage(&self, cx: &Context) -> bool {
        cx.may_use(rules::MANAGE_JOB, self.object())
    }
}

/// The job that has the results of `job`, and the numbers under which those can be published.
fn owners(store: &dyn Store, job: Job) -> Result<(Job, Vec<JobId>), StoreError> {
    let mut ids = vec![job.id];
    for header in query::workflows_of(store, &job)?.into_iter().filter(Job::is_header) {
        let id = header.id;
        ids.extend((query::last_stage(store, header)?.id == job.id).then_some(id));
    }
    Ok((query::last_stage(store, job)?, ids))
}

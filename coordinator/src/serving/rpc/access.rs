//! Checks the objects that a call names. The middleware has checked the call itself.

use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::internal::access::{Grant, Object, Rule, rules};
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use manyhands_net::link;
use manyhands_proto::identity::PublicKey;
use manyhands_store::SqlStore;
use tonic::{Request, Status};

use crate::auth::engine_key;
use crate::shared::{Shared, status, unexpected_reply};

/// The authenticated caller of an authorised call.
#[derive(Clone, Debug)]
pub(super) struct Access {
    pub(super) key: PublicKey,
    pub(super) grant: Grant,
}

impl Access {
    pub(super) fn of<T>(request: &Request<T>) -> Result<Self, Status> {
        let grant = request.extensions().get::<Grant>().ok_or_else(unexpected_reply)?;
        Ok(Self { key: link::peer(request)?.require_key()?, grant: grant.clone() })
    }

    /// Authorises a request that does not pass the middleware.
    pub(super) async fn request(
        shared: &Shared,
        key: PublicKey,
        name: &str,
    ) -> Result<Self, Status> {
        Ok(Self { key, grant: shared.callers.authorise(Some(key), name).await? })
    }

    pub(super) fn engine_key(&self) -> Key {
        engine_key(self.key)
    }

    /// Loads a job, if the call's rule allows the caller that one.
    pub(super) async fn job(&self, shared: &Shared, id: JobId) -> Result<Job, Status> {
        let job = shared.job(id).await?;
        self.check(self.grant.rule(), Object::Job(&job))?;
        Ok(job)
    }

    pub(super) fn check(&self, rule: &Rule, object: Object<'_>) -> Result<(), Status> {
        self.grant.caller().check(rule, object).map_err(status::denied)
    }

    /// Loads and checks the jobs that a submission reads, extends or groups. Unknown ones are left
    /// out, for the engine to refuse.
    pub(super) async fn own_jobs(
        &self,
        shared: &Shared,
        ids: Vec<JobId>,
    ) -> Result<Vec<Job>, Status> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let load = move |store: &SqlStore| {
            ids.into_iter().filter_map(|id| store.job(id).transpose()).collect()
        };
        let jobs: Vec<Job> = shared.read(load).await?;
        jobs.iter().try_for_each(|job| self.check(rules::OWN_JOB, Object::Job(job)))?;
        Ok(jobs)
    }
}

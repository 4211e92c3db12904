//! The `Site` service: sign-in links for the website, and the project's public descriptions.

use std::sync::Arc;

use manyhands_core::base::id::JobId;
use manyhands_core::store::Store as _;
use manyhands_proto::{showcase, v1};
use manyhands_site::{ShowcaseSource, showcase_sources};
use tonic::{Request, Response, Status};

use super::access::Access;
use super::types::RpcResult;
use crate::auth::engine_key;
use crate::clock;
use crate::shared::Shared;

#[derive(Debug)]
pub(super) struct Site(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::site_server::Site for Site {
    async fn login(&self, request: Request<v1::LoginRequest>) -> RpcResult<v1::LoginReply> {
        let key = Access::of(&request)?.key;
        let account = self.0.read(move |store| store.account(&engine_key(key)));
        let is_scientist = account.await?.is_some();
        let link = self.0.sessions.link(key, is_scientist, clock::now()).await?;
        Ok(Response::new(v1::LoginReply { link }))
    }

    async fn about(&self, request: Request<v1::AboutRequest>) -> RpcResult<v1::AboutReply> {
        let jobs = request.into_inner().jobs.into_iter().take(showcase::JOBS_MAX).map(JobId);
        let mut jobs = self.0.community.showcases(self.sources(jobs.collect()).await?).await?;
        if jobs.is_empty() {
            let open = self.0.read(|store| store.jobs_open(showcase::JOBS_MAX)).await?;
            let sources = self.sources(open.iter().map(|job| job.id).collect()).await?;
            jobs = self.0.community.showcases(sources).await?;
        }
        Ok(Response::new(v1::AboutReply {
            name: self.0.config.name.clone().unwrap_or_default(),
            jobs,
        }))
    }

    async fn picture(&self, request: Request<v1::PictureRequest>) -> RpcResult<v1::PictureReply> {
        let sources = self.sources(vec![JobId(request.into_inner().job)]).await?;
        let picture = self.0.community.picture(sources).await?;
        let picture = picture.ok_or_else(|| Status::not_found("this job has no public picture"))?;
        Ok(Response::new(v1::PictureReply { picture: picture.into() }))
    }

    async fn describe(
        &self,
        request: Request<v1::DescribeRequest>,
    ) -> RpcResult<v1::DescribeReply> {
        let access = Access::of(&request)?;
        let public = request.into_inner();
        let id = JobId(public.showcase.as_ref().map_or(0, |it| it.job));
        let job = access.job(&self.0, id).await?;
        if job.restrictions.is_confidential {
            return Err(Status::failed_precondition(format!(
                "job {id} is confidential, so its [public] table is not shown; to show it, set \
                 `confidential = false` in the job file"
            )));
        }
        self.0.community.apply(job.id, public).await?;
        Ok(Response::new(v1::DescribeReply {}))
    }
}

impl Site {
    async fn sources(&self, jobs: Vec<JobId>) -> Result<Vec<ShowcaseSource>, Status> {
        self.0.read(move |store| showcase_sources(store, &jobs)).await
    }
}

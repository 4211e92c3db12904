//! The `Jobs` service, for scientists.

mod expand;
mod index;
mod outputs;
mod plan;
mod quota;
mod receipt;
mod recipients;
mod reuse;
mod submit;
mod versions;
mod view;
mod watch;
mod workflow;

use std::sync::Arc;

pub(crate) use expand::expand_stages;
use futures_util::stream;
use manyhands_core::api::command::{Adjust, Admit, Command, ExpiryMark};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::limits::STAGES_MAX;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::query::{Answer, Subject};
use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use manyhands_site::StatusStream;
pub(crate) use plan::submit_upload;
pub(crate) use reuse::copy_reused_results;
pub(crate) use submit::UNSIGNED;
use tonic::{Request, Response, Status};
pub(super) use view::{forecast, leases_by_job};

use super::access::Access;
use super::types::{RpcResult, page_size};
use crate::auth::engine_key;
use crate::shared::{Shared, run_blocking, status, unexpected_reply};
use crate::storage::spare;

#[derive(Debug)]
pub(crate) struct Jobs(pub(crate) Arc<Shared>);

#[tonic::async_trait]
impl v1::plans_server::Plans for Jobs {
    type SubmitStream = StatusStream<v1::SubmitPlanReply>;

    async fn submit(
        &self,
        request: Request<v1::SubmitPlanRequest>,
    ) -> RpcResult<Self::SubmitStream> {
        let access = Access::of(&request)?;
        let shared = Arc::clone(&self.0);
        let reply = async move {
            Box::pin(plan::submit_signed(&shared, &access, request.into_inner())).await
        };
        Ok(Response::new(Box::pin(stream::once(reply))))
    }
}

#[tonic::async_trait]
impl v1::jobs_server::Jobs for Jobs {
    async fn join(&self, request: Request<v1::JoinRequest>) -> RpcResult<v1::JoinReply> {
        let key = Access::of(&request)?.key;
        let v1::JoinRequest { token, name } = request.into_inner();
        let token = Digest::of(token.as_bytes());
        let id = engine_key(key);
        let current = self.0.read(move |store| store.account(&id)).await?.map(|row| row.name);
        // The default name is the start of the key.
        let prefix = || key.to_string().chars().take(8).collect();
        let name = if name.is_empty() { current.unwrap_or_else(prefix) } else { name };
        let admit = Admit { key: id, name, token };
        let reply = self.0.execute(Command::Admit(admit)).await?;
        let Reply::Admitted = reply else { return Err(unexpected_reply()) };
        Ok(Response::new(v1::JoinReply {}))
    }

    async fn submit(&self, request: Request<v1::SubmitRequest>) -> RpcResult<v1::SubmitReply> {
        let access = Access::of(&request)?;
        let options = submit::Options { source: None, allows_browsers: true };
        submit::submit(&self.0, &access, request.into_inner(), options).await.map(Response::new)
    }

    async fn extend(&self, request: Request<v1::ExtendRequest>) -> RpcResult<v1::SubmitReply> {
        let access = Access::of(&request)?;
        let v1::ExtendRequest { submit, source } = request.into_inner();
        let request = submit.ok_or_else(|| Status::invalid_argument("submit: is missing"))?;
        let options = submit::Options { source: Some(JobId(source)), allows_browsers: true };
        submit::submit(&self.0, &access, request, options).await.map(Response::new)
    }

    async fn submit_without_browsers(
        &self,
        request: Request<v1::SubmitWithoutBrowsersRequest>,
    ) -> RpcResult<v1::SubmitReply> {
        let access = Access::of(&request)?;
        let v1::SubmitWithoutBrowsersRequest { submit, source } = request.into_inner();
        let request = submit.ok_or_else(|| Status::invalid_argument("submit: is missing"))?;
        let options = submit::Options { source: source.map(JobId), allows_browsers: false };
        submit::submit(&self.0, &access, request, options).await.map(Response::new)
    }

    async fn define_workflow(
        &self,
        request: Request<v1::DefineWorkflowRequest>,
    ) -> RpcResult<v1::DefineWorkflowReply> {
        let access = Access::of(&request)?;
        let v1::DefineWorkflowRequest { stages } = request.into_inner();
        let ids = stages.iter().take(STAGES_MAX).map(|stage| JobId(stage.job));
        access.own_jobs(&self.0, ids.collect()).await?;
        let stages = stages.into_iter().map(|stage| (JobId(stage.job), stage.temporary));
        let job = workflow::define(&self.0, &access, None, stages.collect()).await?;
        Ok(Response::new(v1::DefineWorkflowReply { job: job.0 }))
    }

    async fn adjust(&self, request: Request<v1::AdjustRequest>) -> RpcResult<v1::Job> {
        let access = Access::of(&request)?;
        let v1::AdjustRequest { job: id, held: is_held, priority, deadline_ms } =
            request.into_inner();
        let too_high = |_| Status::invalid_argument("priority: must be between 0 and 255");
        let priority = priority.map(u8::try_from).transpose().map_err(too_high)?;
        let id = access.job(&self.0, JobId(id)).await?.id;
        let deadline_ms = deadline_ms.map(Span);
        let adjust = Adjust { job: id, by: access.engine_key(), is_held, priority, deadline_ms };
        workflow::adjust(&self.0, &access, adjust).await?;
        view::message(&self.0, self.0.job(id).await?).await.map(Response::new)
    }

    async fn list(&self, request: Request<v1::ListJobsRequest>) -> RpcResult<v1::ListJobsReply> {
        let access = Access::of(&request)?;
        let v1::ListJobsRequest { before, limit } = request.into_inner();
        let before = (before > 0).then_some(JobId(before));
        let limit = page_size(limit);
        let rows = self.0.read(move |store| {
            access.grant.caller().list_jobs(store, access.grant.rule(), (None, before), limit)
        });
        let rows = rows.await?;
        let leased = self.0.read(|store| leases_by_job(store)).await?;
        let mut jobs = Vec::with_capacity(rows.len());
        let deadline = view::forecast_deadline();
        for job in rows {
            let disputes = view::disputes(&self.0, &job).await?;
            jobs.push(v1::Job { disputes, ..view::listed(&self.0, job, &leased, deadline).await? });
        }
        Ok(Response::new(v1::ListJobsReply { jobs }))
    }

    async fn get(&self, request: Request<v1::GetJobRequest>) -> RpcResult<v1::Job> {
        let access = Access::of(&request)?;
        let job = access.job(&self.0, JobId(request.into_inner().job)).await?;
        let disputes = view::disputes(&self.0, &job).await?;
        let message = view::message(&self.0, job).await?;
        Ok(Response::new(v1::Job { disputes, ..message }))
    }

    type WatchStream = StatusStream<v1::Job>;

    async fn watch(&self, request: Request<v1::GetJobRequest>) -> RpcResult<Self::WatchStream> {
        let access = Access::of(&request)?;
        let id = JobId(request.into_inner().job);
        let changes = self.0.hub.watch(id);
        access.job(&self.0, id).await?;
        Ok(Response::new(Box::pin(watch::stream(Arc::clone(&self.0), id, changes))))
    }

    type OutputsStream = StatusStream<v1::UnitOutputs>;

    async fn outputs(
        &self,
        request: Request<v1::OutputsRequest>,
    ) -> RpcResult<Self::OutputsStream> {
        let access = Access::of(&request)?;
        let v1::OutputsRequest { job: id, from, include_withdrawn } = request.into_inner();
        let job = workflow::last_stage(&self.0, access.job(&self.0, JobId(id)).await?).await?;
        let units = outputs::stream(Arc::clone(&self.0), job, from, include_withdrawn);
        Ok(Response::new(Box::pin(units)))
    }

    async fn confirm_fetch(
        &self,
        request: Request<v1::ConfirmFetchRequest>,
    ) -> RpcResult<v1::ConfirmFetchReply> {
        let access = Access::of(&request)?;
        let v1::ConfirmFetchRequest { job: id, ended_at_ms } = request.into_inner();
        // An administrator's download does not count: the scientist still lacks the results.
        if access.job(&self.0, JobId(id)).await?.submitter == access.engine_key() {
            let mark = ExpiryMark::Fetched(Timestamp(ended_at_ms));
            self.0.engine.call(Command::MarkExpiry(JobId(id), mark)).await?;
        }
        Ok(Response::new(v1::ConfirmFetchReply {}))
    }

    async fn cancel(&self, request: Request<v1::CancelRequest>) -> RpcResult<v1::Job> {
        let access = Access::of(&request)?;
        let id = access.job(&self.0, JobId(request.into_inner().job)).await?.id;
        workflow::cancel(&self.0, &access, id).await?;
        view::message(&self.0, self.0.job(id).await?).await.map(Response::new)
    }

    async fn retry(&self, request: Request<v1::RetryRequest>) -> RpcResult<v1::RetryReply> {
        let access = Access::of(&request)?;
        let request = request.into_inner();
        let id = access.job(&self.0, JobId(request.job)).await?.id;
        let raised = RaisedLimits::from(request.raised.unwrap_or_default());
        let units = workflow::retry(&self.0, &access, id, request.is_stage_only, raised).await?;
        Ok(Response::new(v1::RetryReply { units, raised: request.raised }))
    }

    async fn delete(&self, request: Request<v1::DeleteRequest>) -> RpcResult<v1::DeleteReply> {
        let access = Access::of(&request)?;
        let id = access.job(&self.0, JobId(request.into_inner().job)).await?.id;
        let (blobs, data) = (self.0.blobs.clone(), self.0.config.data_dir.clone());
        let make_room = move || {
            blobs.measure_space();
            spare::release_if_full(&data);
            Ok(())
        };
        run_blocking(make_room).await?;
        for job in workflow::delete(&self.0, &access, id).await? {
            tracing::info!(%job, by = %access.key, "a job was deleted");
        }
        if self.0.is_disk_full() {
            self.0.sweep_requested.notify_one();
        }
        Ok(Response::new(v1::DeleteReply {}))
    }

    async fn why(&self, request: Request<v1::WhyRequest>) -> RpcResult<v1::WhyReply> {
        let access = Access::of(&request)?;
        let subject = Subject::try_from(request.into_inner()).map_err(status::wire)?;
        if let Subject::Job(job) | Subject::Unit(UnitId { job, .. }) = subject {
            access.job(&self.0, job).await?;
        }
        let Answer::Why(mut sentence) = view::explain(&self.0, subject).await? else {
            return Err(unexpected_reply());
        };
        let warnings = match subject {
            Subject::Job(id) => {
                let job = self.0.job(id).await?;
                let stages = workflow::stages(&self.0, job.clone()).await?;
                let open = stages.iter().find(|it| !it.is_ended()).map_or(id, |stage| stage.id);
                match self.0.outage_message() {
                    Some(outage) => sentence = format!("{sentence}; {outage}"),
                    None => sentence += &forecast(&self.0, open).await?.to_string(),
                }
                let summary = job.is_header().then(|| job.summary(&stages));
                view::warnings(&self.0, stages.iter().chain(&summary))
            }
            Subject::Unit(id) => view::unit_warnings(&self.0, id).await?,
            Subject::Host(_) => Vec::new(),
        };
        sentence.extend(warnings.iter().map(|warning| format!("; warning: {warning}")));
        Ok(Response::new(v1::WhyReply { sentence }))
    }

    type ReceiptStream = StatusStream<v1::DocumentChunk>;

    async fn receipt(&self, request: Request<v1::GetJobRequest>) -> RpcResult<Self::ReceiptStream> {
        let access = Access::of(&request)?;
        let job = access.job(&self.0, JobId(request.into_inner().job)).await?;
        let job = workflow::last_stage(&self.0, job).await?;
        Ok(Response::new(Box::pin(receipt::stream(Arc::clone(&self.0), job.id))))
    }
}

#[tonic::async_trait]
impl v1::confidentiality_server::Confidentiality for Jobs {
    async fn defaults(&self, _request: Request<v1::DefaultsRequest>) -> RpcResult<v1::JobDefaults> {
        Ok(Response::new(v1::JobDefaults { confidential: self.0.config.jobs.confidential }))
    }

    type RecipientsStream = StatusStream<v1::Recipient>;

    async fn recipients(
        &self,
        request: Request<v1::GetJobRequest>,
    ) -> RpcResult<Self::RecipientsStream> {
        let access = Access::of(&request)?;
        let job = access.job(&self.0, JobId(request.into_inner().job)).await?;
        if !job.restrictions.is_confidential {
            return Err(Status::failed_precondition(format!(
                "job {} is not confidential: every member can read its inputs, and no list is kept",
                job.id
            )));
        }
        let stages = workflow::stages(&self.0, job).await?;
        Ok(Response::new(Box::pin(recipients::stream(Arc::clone(&self.0), &stages))))
    }
}

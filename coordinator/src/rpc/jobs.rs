//! The scientist's calls.

mod outputs;
mod receipt;
pub(crate) mod reuse;
mod submit;
mod view;
mod watch;
pub(crate) mod workflow;

use std::pin::Pin;
use std::sync::Arc;

use futures_util::stream::Stream;
use manyhands_core::account::rank::Rank;
use manyhands_core::api::command::{Adjust, Administer, Admit, Command, ExpiryMark};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::job::Job;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::query::{Answer, Query, Subject};
use manyhands_core::store::Store as _;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
pub(crate) use submit::{UNSIGNED, submit_for};
use tonic::{Request, Response, Status};
pub(super) use view::leased;

use super::admin::page;
use super::callers::engine_key;
use super::{RpcResult, Shared, status};
use crate::outages;

/// The service `Jobs`.
#[derive(Debug)]
pub(crate) struct Jobs(pub(crate) Arc<Shared>);

impl Jobs {
    /// The command of somebody about a job that is theirs, or of somebody who runs the grid about anybody's.
    async fn order(
        &self,
        caller: PublicKey,
        id: JobId,
        command: impl FnOnce(JobId, Key) -> Command,
    ) -> Result<Command, Status> {
        let by = engine_key(caller);
        let submitter = job(&self.0, id).await?.submitter;
        if submitter == by || self.0.callers.rank(caller).await? < Some(Rank::Operate) {
            return Ok(command(id, by));
        }
        Ok(Command::Administer(Box::new(Administer { by, command: command(id, submitter) })))
    }
}

type Replies<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

#[tonic::async_trait]
impl v1::jobs_server::Jobs for Jobs {
    async fn join(&self, request: Request<v1::JoinRequest>) -> RpcResult<v1::JoinReply> {
        let key = self.0.callers.key(&request)?;
        let v1::JoinRequest { token, name } = request.into_inner();
        let token = Digest::of(token.as_bytes());
        let engine_key = engine_key(key);
        let known = self.0.reader.read(move |store| store.account(&engine_key));
        let known = known.await.map_err(status::engine)?.map(|account| account.name);
        // Without a name, the key's first letters tell them apart.
        let letters = || key.to_string().chars().take(8).collect();
        let name = if name.is_empty() { known.unwrap_or_else(letters) } else { name };
        let admit = Admit { key: engine_key, name, token };
        match self.0.execute(Command::Admit(admit)).await? {
            Reply::Admitted => Ok(Response::new(v1::JoinReply {})),
            _ => Err(status::confused()),
        }
    }

    async fn submit(&self, request: Request<v1::SubmitRequest>) -> RpcResult<v1::SubmitReply> {
        let key = self.0.callers.member(&request).await?;
        let options = submit::Options { source: None, allows_browsers: true };
        submit::submit(&self.0, key, request.into_inner(), options).await.map(Response::new)
    }

    async fn extend(&self, request: Request<v1::ExtendRequest>) -> RpcResult<v1::SubmitReply> {
        let key = self.0.callers.member(&request).await?;
        let v1::ExtendRequest { submit, source } = request.into_inner();
        let request = submit.ok_or_else(|| Status::invalid_argument("submit: is missing"))?;
        let options = submit::Options { source: Some(JobId(source)), allows_browsers: true };
        submit::submit(&self.0, key, request, options).await.map(Response::new)
    }

    async fn submit_without_browsers(
        &self,
        request: Request<v1::SubmitWithoutBrowsersRequest>,
    ) -> RpcResult<v1::SubmitReply> {
        let key = self.0.callers.member(&request).await?;
        let v1::SubmitWithoutBrowsersRequest { submit, source } = request.into_inner();
        let request = submit.ok_or_else(|| Status::invalid_argument("submit: is missing"))?;
        let options = submit::Options { source: source.map(JobId), allows_browsers: false };
        submit::submit(&self.0, key, request, options).await.map(Response::new)
    }

    async fn define_workflow(
        &self,
        request: Request<v1::DefineWorkflowRequest>,
    ) -> RpcResult<v1::DefineWorkflowReply> {
        let key = self.0.callers.member(&request).await?;
        let stages =
            request.into_inner().stages.into_iter().map(|it| (JobId(it.job), it.temporary));
        let job = workflow::define(&self.0, key, stages.collect()).await?;
        Ok(Response::new(v1::DefineWorkflowReply { job: job.0 }))
    }

    async fn adjust(&self, request: Request<v1::AdjustRequest>) -> RpcResult<v1::Job> {
        let key = self.0.callers.key(&request)?;
        let v1::AdjustRequest { job: id, held: is_held, priority, deadline_ms } =
            request.into_inner();
        let too_high = |_| Status::invalid_argument("priority: must be between 0 and 255");
        let priority = priority.map(u8::try_from).transpose().map_err(too_high)?;
        let (id, deadline_ms) = (JobId(id), deadline_ms.map(Span));
        let adjust = Adjust { job: id, by: engine_key(key), is_held, priority, deadline_ms };
        workflow::adjust(self, key, adjust).await?;
        view::message(&self.0, job(&self.0, id).await?).await.map(Response::new)
    }

    async fn list(&self, request: Request<v1::ListJobsRequest>) -> RpcResult<v1::ListJobsReply> {
        self.0.callers.member(&request).await?;
        let v1::ListJobsRequest { before, limit } = request.into_inner();
        let before = (before > 0).then_some(JobId(before));
        let query = Query::Jobs { submitter: None, before, limit: page(limit) };
        match self.0.query(query).await? {
            Answer::Jobs(found) => {
                let (mut jobs, until) = (Vec::with_capacity(found.len()), view::patience());
                for job in found {
                    let disputes = view::disputes(&self.0, &job).await?;
                    let job = view::foreseen(&self.0, job, until).await?;
                    jobs.push(v1::Job { disputes, ..job });
                }
                Ok(Response::new(v1::ListJobsReply { jobs }))
            }
            _ => Err(status::confused()),
        }
    }

    async fn get(&self, request: Request<v1::GetJobRequest>) -> RpcResult<v1::Job> {
        self.0.callers.member(&request).await?;
        let job = job(&self.0, JobId(request.into_inner().job)).await?;
        let disputes = view::disputes(&self.0, &job).await?;
        let message = view::message(&self.0, job).await?;
        Ok(Response::new(v1::Job { disputes, ..message }))
    }

    type WatchStream = Replies<v1::Job>;

    async fn watch(&self, request: Request<v1::GetJobRequest>) -> RpcResult<Self::WatchStream> {
        self.0.callers.member(&request).await?;
        let id = JobId(request.into_inner().job);
        let changes = self.0.hub.watch(id);
        job(&self.0, id).await?;
        Ok(Response::new(Box::pin(watch::stream(Arc::clone(&self.0), id, changes))))
    }

    type OutputsStream = Replies<v1::UnitOutputs>;

    async fn outputs(
        &self,
        request: Request<v1::OutputsRequest>,
    ) -> RpcResult<Self::OutputsStream> {
        let key = self.0.callers.member(&request).await?;
        let v1::OutputsRequest { job: id, from } = request.into_inner();
        let job = job(&self.0, JobId(id)).await?;
        let is_own = job.submitter == engine_key(key);
        if !is_own && self.0.callers.rank(key).await? < Some(Rank::Own) {
            let refused = "the outputs of a job are for those who submitted it";
            return Err(Status::permission_denied(refused));
        }
        Ok(Response::new(Box::pin(outputs::stream(Arc::clone(&self.0), job, from))))
    }

    async fn confirm_fetch(
        &self,
        request: Request<v1::ConfirmFetchRequest>,
    ) -> RpcResult<v1::ConfirmFetchReply> {
        let key = self.0.callers.member(&request).await?;
        let v1::ConfirmFetchRequest { job: id, ended_at_ms } = request.into_inner();
        // An administrator's copy is of no use to the scientist.
        if job(&self.0, JobId(id)).await?.submitter == engine_key(key) {
            let mark = ExpiryMark::Fetched(Timestamp(ended_at_ms));
            self.0
                .engine
                .ask(Command::MarkExpiry(JobId(id), mark))
                .await
                .map_err(status::engine)?;
        }
        Ok(Response::new(v1::ConfirmFetchReply {}))
    }

    async fn cancel(&self, request: Request<v1::CancelRequest>) -> RpcResult<v1::Job> {
        let key = self.0.callers.key(&request)?;
        let id = JobId(request.into_inner().job);
        workflow::cancel(self, key, id).await?;
        view::message(&self.0, job(&self.0, id).await?).await.map(Response::new)
    }

    async fn retry(&self, request: Request<v1::RetryRequest>) -> RpcResult<v1::RetryReply> {
        let key = self.0.callers.key(&request)?;
        let request = request.into_inner();
        let (id, raised) =
            (JobId(request.job), RaisedLimits::from(request.raised.unwrap_or_default()));
        let units = workflow::retry(self, key, (id, request.is_stage_only), raised).await?;
        Ok(Response::new(v1::RetryReply { units, raised: request.raised }))
    }

    async fn delete(&self, request: Request<v1::DeleteRequest>) -> RpcResult<v1::DeleteReply> {
        let key = self.0.callers.key(&request)?;
        let id = JobId(request.into_inner().job);
        for job in workflow::delete(self, key, id).await? {
            tracing::info!(%job, by = %key, "a job was deleted");
        }
        Ok(Response::new(v1::DeleteReply {}))
    }

    async fn why(&self, request: Request<v1::WhyRequest>) -> RpcResult<v1::WhyReply> {
        self.0.callers.member(&request).await?;
        let subject = Subject::try_from(request.into_inner()).map_err(status::wire)?;
        match view::explain(&self.0, subject).await? {
            Answer::Why(mut sentence) => {
                let mut warnings = Vec::new();
                match subject {
                    Subject::Job(id) => {
                        match outages::sentence(&self.0) {
                            Some(outage) => sentence = format!("{sentence}; {outage}"),
                            None => sentence += &view::forecast(&self.0, id).await?.to_string(),
                        }
                        warnings = view::warnings(&self.0, &job(&self.0, id).await?);
                    }
                    Subject::Unit(id) => {
                        warnings.extend(self.0.repairs.warning(id.job, Some(id.index)))
                    }
                    Subject::Host(_) => {}
                }
                sentence.extend(warnings.iter().map(|warning| format!("; warning: {warning}")));
                Ok(Response::new(v1::WhyReply { sentence }))
            }
            _ => Err(status::confused()),
        }
    }

    type ReceiptStream = Replies<v1::DocumentChunk>;

    async fn receipt(&self, request: Request<v1::GetJobRequest>) -> RpcResult<Self::ReceiptStream> {
        self.0.callers.member(&request).await?;
        let job = job(&self.0, JobId(request.into_inner().job)).await?;
        Ok(Response::new(Box::pin(receipt::stream(Arc::clone(&self.0), job.id))))
    }
}

/// A job's row.
async fn job(shared: &Shared, id: JobId) -> Result<Job, Status> {
    match shared.query(Query::Job(id)).await? {
        Answer::Job(job) => Ok(*job),
        _ => Err(status::confused()),
    }
}

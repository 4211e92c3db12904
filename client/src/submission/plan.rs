//! Submits a job or all stages of a workflow, with automatic reuse of earlier results.

use manyhands_core::job::manifest::profile;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::{self, define_workflow_request, submit_plan_reply, submit_plan_request};
use tonic::{Code, Status};

use super::job::{SubmitError, is_confidential, signed_request, submit_reusing};
use crate::job_file::{JobFile, Stage, Workflow};
use crate::session::Session;
use crate::upload::{self, LocalBlob, Uploaded};

/// A submission with this many bytes of files is first sent without them.
const CHECKED_FIRST_BYTES_MIN: u64 = 1 << 20;

/// The options that a coordinator of an earlier release lacks.
const NEW_OPTIONS: &str = "--fresh, --replace and --dry-run";

/// How to submit a workflow.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// Compute every unit, even if it has a result.
    pub fresh: bool,
    /// Cancel the running jobs and workflows of the same name.
    pub replace: bool,
    /// Submit nothing, and report what would be computed.
    pub dry_run: bool,
    /// An earlier job or workflow whose results it takes even if their random numbers differ.
    pub reuse: Option<u64>,
    /// The submitted jobs that the stages read.
    pub sources: Vec<u64>,
    /// See [`optional_outputs`](crate::job_file::WorkflowFile::optional_outputs).
    pub optional: Vec<Vec<String>>,
}

/// Uploads the blobs that the coordinator lacks, and submits the stages. Units that have a verified
/// result among the caller's jobs are not computed again. Also returns each stage's uploads.
///
/// # Errors
/// See [`SubmitError`].
pub async fn submit_workflow(
    session: &Session,
    identity: &Identity,
    workflow: &Workflow,
    options: &Options,
) -> Result<(v1::SubmitPlanReply, Vec<Uploaded>), SubmitError> {
    let mut uploads = Uploads::new(session, workflow).await?;
    let request = request(identity, workflow, options);
    let blobs = workflow.stages.iter().flat_map(|stage| &stage.job.blobs);
    let is_large = blobs.map(|blob| blob.size_bytes).sum::<u64>() >= CHECKED_FIRST_BYTES_MIN;
    // With the manifests alone, the coordinator can refuse the job before its files are uploaded.
    if is_large || options.dry_run {
        uploads.upload(|job, blob| blob.digest == job.digest).await?;
        match send(session, request.clone()).await? {
            Some(reply) if reply.missing.is_empty() => return Ok((reply, uploads.totals)),
            None if options.dry_run => return Err(too_old(NEW_OPTIONS).into()),
            Some(_) | None => {}
        }
    }
    uploads.upload(|_, _| true).await?;
    let reply = match send(session, request).await? {
        Some(reply) => reply,
        None => Box::pin(submit_separately(session, identity, workflow, options)).await?,
    };
    match reply.missing.len() {
        0 => Ok((reply, uploads.totals)),
        lost => Err(SubmitError::Lost(lost)),
    }
}

fn request(identity: &Identity, workflow: &Workflow, options: &Options) -> v1::SubmitPlanRequest {
    let stage =
        |(number, Stage { job, temporary, .. }): (usize, &Stage)| submit_plan_request::Stage {
            submit: Some(signed_request(identity, job)),
            excludes_browsers: !job.manifest.allows_browsers(),
            temporary: temporary.clone(),
            optional: options.optional.get(number).cloned().unwrap_or_default(),
        };
    let stages = workflow.stages.iter().enumerate().map(stage).collect();
    let Options { fresh, replace, dry_run, reuse: extends, .. } = *options;
    let (name, sources) = (workflow.name.clone(), options.sources.clone());
    v1::SubmitPlanRequest { name, stages, sources, fresh, replace, dry_run, extends }
}

/// Sends the request. Returns `None` if the coordinator is of a release without it.
async fn send(
    session: &Session,
    request: v1::SubmitPlanRequest,
) -> Result<Option<v1::SubmitPlanReply>, Status> {
    let response = match session.plans().submit(request).await {
        Err(status) if status.code() == Code::Unimplemented => return Ok(None),
        response => response?,
    };
    let no_reply = || Status::unavailable("the coordinator sent no reply; submit again");
    response.into_inner().message().await?.ok_or_else(no_reply).map(Some)
}

/// Uploads the blobs of a workflow's stages.
struct Uploads<'a> {
    session: &'a Session,
    /// Each stage's job, and whether it is confidential.
    jobs: Vec<(&'a JobFile, bool)>,
    /// What each stage has uploaded so far.
    totals: Vec<Uploaded>,
}

impl<'a> Uploads<'a> {
    async fn new(session: &'a Session, workflow: &'a Workflow) -> Result<Self, SubmitError> {
        let mut jobs = Vec::new();
        for Stage { job, .. } in &workflow.stages {
            jobs.push((job, is_confidential(session, &job.manifest).await?));
        }
        Ok(Self { session, totals: vec![Uploaded::default(); jobs.len()], jobs })
    }

    /// Uploads those of the selected blobs that the coordinator lacks.
    async fn upload(
        &mut self,
        is_selected: fn(&JobFile, &LocalBlob) -> bool,
    ) -> Result<(), SubmitError> {
        let client = self.session.blobs();
        for (&(job, is_confidential), total) in self.jobs.iter().zip(&mut self.totals) {
            let blobs = Vec::from_iter(job.blobs.iter().filter(|it| is_selected(job, it)).cloned());
            let transfers = Some(self.session.transfers());
            let new = upload::upload_via(&client, transfers, blobs, is_confidential).await?;
            total.blobs += new.blobs;
            total.size_bytes += new.size_bytes;
            total.present = job.blobs.len().saturating_sub(total.blobs);
        }
        Ok(())
    }
}

fn too_old(feature: &str) -> Status {
    let message =
        format!("the coordinator is too old for {feature}; ask its operator to update it");
    Status::failed_precondition(message)
}

/// Submits to a coordinator of an earlier release: each stage as a job, and then the workflow.
async fn submit_separately(
    session: &Session,
    identity: &Identity,
    workflow: &Workflow,
    options: &Options,
) -> Result<v1::SubmitPlanReply, SubmitError> {
    let is_new = |job: &JobFile| job.manifest.draft().app.profile >= profile::PIPELINE;
    let features = [
        (options.fresh || options.replace || options.dry_run, NEW_OPTIONS),
        (workflow.stages.iter().any(|stage| is_new(&stage.job)), "keys that need profile 6"),
    ];
    if let Some((_, feature)) = features.iter().find(|(is_used, _)| *is_used) {
        return Err(too_old(feature).into());
    }
    let (mut reply, mut members) =
        (v1::SubmitPlanReply { existed: true, ..Default::default() }, Vec::new());
    for Stage { job, temporary, .. } in &workflow.stages {
        let (submitted, _) = submit_reusing(session, identity, job.clone(), options.reuse).await?;
        let job = submitted.job;
        let resumed = submitted.existed && !workflow.is_plain_job() && resume(session, job).await?;
        (reply.job, reply.existed) = (job, reply.existed && submitted.existed);
        members.push(define_workflow_request::Stage { job, temporary: temporary.clone() });
        reply.stages.push(submit_plan_reply::Stage {
            submitted: Some(submitted),
            resumed,
            preview: None,
        });
    }
    if !workflow.is_plain_job() {
        let defined =
            session.jobs().define_workflow(v1::DefineWorkflowRequest { stages: members }).await;
        let unknown = |status: Status| match status.code() {
            Code::Unimplemented => too_old("workflows, so the stages run as separate jobs"),
            _ => status,
        };
        reply.job = defined.map_err(unknown)?.into_inner().job;
    }
    Ok(reply)
}

/// Resumes an unchanged stage if it was cancelled, and returns whether it was.
async fn resume(session: &Session, job: u64) -> Result<bool, Status> {
    let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner().state();
    let is_cancelled = matches!(state, v1::JobState::Cancelling | v1::JobState::Cancelled);
    if is_cancelled {
        session.jobs().retry(v1::RetryRequest { job, raised: None, is_stage_only: true }).await?;
    }
    Ok(is_cancelled)
}

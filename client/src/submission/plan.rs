//! Submits a job or all stages of a workflow, with automatic reuse of earlier results.

use manyhands_core::job::manifest::profile;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::{self, define_workflow_request, submit_plan_reply, submit_plan_request};
use tonic::{Code, Status};

use super::job::{SubmitError, is_confidential, signed_request, submit_reusing};
use crate::job_file::{JobFile, Stage, Workflow};
use crate::session::Session;
use crate::upload::{self, Uploaded};

/// A submission with this many bytes of files is first sent without them.
const CHECKED_FIRST_BYTES_MIN: u64 = 1 << 20;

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
    let (mut stages, mut confidential) = (Vec::new(), Vec::new());
    for (number, Stage { job, temporary, .. }) in workflow.stages.iter().enumerate() {
        confidential.push(is_confidential(session, &job.manifest).await?);
        stages.push(submit_plan_request::Stage {
            submit: Some(signed_request(identity, job)),
            excludes_browsers: !job.manifest.allows_browsers(),
            temporary: temporary.clone(),
            optional: options.optional.get(number).cloned().unwrap_or_default(),
        });
    }
    let Options { fresh, replace, dry_run, reuse: extends, .. } = *options;
    let (name, sources) = (workflow.name.clone(), options.sources.clone());
    let request = v1::SubmitPlanRequest { name, stages, sources, fresh, replace, dry_run, extends };
    let mut uploads = vec![Uploaded::default(); workflow.stages.len()];
    let blobs = workflow.stages.iter().flat_map(|stage| &stage.job.blobs);
    let is_large = blobs.map(|blob| blob.size_bytes).sum::<u64>() >= CHECKED_FIRST_BYTES_MIN;
    let mut lost = 0;
    // With the manifests alone, the coordinator can refuse the job before its files are uploaded.
    for manifests_only in [true, false] {
        if manifests_only && !is_large && !dry_run {
            continue;
        }
        for ((stage, sum), confidential) in
            workflow.stages.iter().zip(&mut uploads).zip(&confidential)
        {
            let JobFile { blobs, digest, .. } = &stage.job;
            let blobs = blobs.iter().filter(|blob| !manifests_only || blob.digest == *digest);
            let (client, blobs) = (session.blobs(), Vec::from_iter(blobs.cloned()));
            let new = upload::upload_via(&client, Some(session.transfers()), blobs, *confidential)
                .await?;
            let count = sum.blobs + new.blobs;
            let total = if manifests_only && dry_run { 1 } else { stage.job.blobs.len() };
            let (size_bytes, present) =
                (sum.size_bytes + new.size_bytes, total.saturating_sub(count));
            *sum = Uploaded { blobs: count, size_bytes, present };
        }
        let reply = match session.plans().submit(request.clone()).await {
            Err(status) if status.code() == Code::Unimplemented && manifests_only && !dry_run => {
                continue;
            }
            Err(status) if status.code() == Code::Unimplemented => {
                Box::pin(submit_separately(session, identity, workflow, options)).await?
            }
            response => {
                let reply = response?.into_inner().message().await?;
                reply.ok_or_else(|| {
                    Status::unavailable("the coordinator sent no reply; submit again")
                })?
            }
        };
        lost = reply.missing.len();
        if lost == 0 {
            return Ok((reply, uploads));
        }
    }
    Err(SubmitError::Lost(lost))
}

/// Submits to a coordinator of an earlier release: each stage as a job, and then the workflow.
async fn submit_separately(
    session: &Session,
    identity: &Identity,
    workflow: &Workflow,
    options: &Options,
) -> Result<v1::SubmitPlanReply, SubmitError> {
    let too_old = |what: &str| {
        let message =
            format!("the coordinator is too old for {what}; ask its operator to update it");
        Status::failed_precondition(message)
    };
    let is_new = |job: &JobFile| job.manifest.draft().app.profile >= profile::PIPELINE;
    let features = [
        (options.fresh || options.replace || options.dry_run, "--fresh, --replace and --dry-run"),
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

//! Submits a job or a whole workflow, and reuses the submitter's earlier results.
//!
//! Every step is idempotent, so an interrupted submission is completed by repeating it.

use std::collections::BTreeSet;

use bytes::Bytes;
use manyhands_core::api::command::{ReuseMode, Submit, SubmitOptions};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::{READERS_MAX, STAGES_MAX};
use manyhands_core::job::Job;
use manyhands_core::query::{Preview, Versions};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::{self, submit_plan_reply, submit_plan_request};
use manyhands_site::{UploadedJob, UploadedStage};
use tonic::Status;

use super::submit::{self, Submission, UNSIGNED};
use super::{index, quota, versions, workflow};
use crate::serving::rpc::access::Access;
use crate::shared::{Shared, status};

/// Submits the stages of a request, each of which the caller has signed.
pub(super) async fn submit_signed(
    shared: &Shared,
    by: &Access,
    mut request: v1::SubmitPlanRequest,
) -> Result<v1::SubmitPlanReply, Status> {
    if !(1..=STAGES_MAX).contains(&request.stages.len()) || request.sources.len() > READERS_MAX {
        let message =
            format!("expected 1 to {STAGES_MAX} stages, and {READERS_MAX} sources at most");
        return Err(Status::invalid_argument(message));
    }
    let verify = |stage: &mut submit_plan_request::Stage| {
        Submission::verify(
            by.key,
            stage.submit.take().unwrap_or_default(),
            !stage.excludes_browsers,
        )
    };
    let submissions = request.stages.iter_mut().map(verify).collect::<Result<_, _>>()?;
    submit(shared, by, request, submissions).await
}

/// Submits a job or a workflow for a user who is signed in to the site.
pub(crate) async fn submit_upload(
    shared: &Shared,
    submitter: PublicKey,
    job: &UploadedJob,
) -> Result<v1::SubmitPlanReply, Status> {
    let mut request = v1::SubmitPlanRequest { name: job.name.clone(), ..Default::default() };
    let mut submissions = Vec::new();
    let (manifest, secret, temporary, optional) =
        (job.manifest, job.secret, Vec::new(), Vec::new());
    let plain =
        job.stages.is_empty().then_some(UploadedStage { manifest, secret, temporary, optional });
    for UploadedStage { manifest, secret, temporary, optional } in job.stages.iter().chain(&plain) {
        let (temporary, optional) = (temporary.clone(), optional.clone());
        request.stages.push(submit_plan_request::Stage {
            temporary,
            optional,
            ..Default::default()
        });
        submissions.push(Submission {
            submitter,
            digest: *manifest,
            signature: UNSIGNED,
            secret: secret.map(|secret| Bytes::copy_from_slice(&secret.0)).unwrap_or_default(),
            allows_browsers: !job.without_browsers.contains(manifest),
            restrictions: job.restrictions.get(manifest).cloned().unwrap_or_default(),
        });
    }
    // The upload may have taken an hour, so the permission is checked again.
    let access = Access::request(shared, submitter, "POST /submit").await?;
    submit(shared, &access, request, submissions).await
}

async fn submit(
    shared: &Shared,
    by: &Access,
    request: v1::SubmitPlanRequest,
    submissions: Vec<Submission>,
) -> Result<v1::SubmitPlanReply, Status> {
    let named = request.sources.iter().chain(&request.extends).copied().map(JobId);
    let named = by.own_jobs(shared, named.collect()).await?;
    let (stages, missing) = load(shared, by, &request, submissions).await?;
    let blobs = stages.iter().flat_map(quota::blobs).collect();
    let submitting = submit_loaded(shared, by, &request, stages, (&named, &missing));
    submitting.await.inspect_err(|error| quota::free_if_refused(shared, blobs, error))
}

/// `named` has the jobs that the request names, and `missing` the blobs that it lacks.
async fn submit_loaded(
    shared: &Shared,
    by: &Access,
    request: &v1::SubmitPlanRequest,
    stages: Vec<Submit>,
    (named, missing): (&[Job], &[Digest]),
) -> Result<v1::SubmitPlanReply, Status> {
    check_restrictions(&stages, named)?;
    let name = match stages.as_slice() {
        [only] if only.manifest.plan().is_none() => only.manifest.draft().name.clone(),
        _ => request.name.clone(),
    };
    let lookup = move |store: &_| Versions::load(store, &name, &stages).map(|it| (it, stages));
    let (found, mut stages) = shared.read(move |store| lookup(store)).await?;
    let too_many_stages = match request.dry_run {
        true => None,
        false => quota::check(shared, &stages, &found, request.replace).await?,
    };
    if !missing.is_empty() {
        let missing = submit::missing_reply(missing).missing;
        return Ok(v1::SubmitPlanReply { missing, ..Default::default() });
    }
    let mut reply = v1::SubmitPlanReply {
        existed: found.same.is_some(),
        running: found.running.iter().map(|job| job.id.0).collect(),
        previous: found.previous.map(|id| id.0),
        ..Default::default()
    };
    if request.replace && !request.dry_run {
        versions::replace(shared, by, &found).await?;
    }
    if !request.fresh {
        update_index(shared, &found, &stages).await?;
    }
    if let Some(source) = request.extends.filter(|_| !is_plain(request, &stages)) {
        index::adopt(shared, shared.job(JobId(source)).await?, &mut stages).await?;
    }
    if request.dry_run {
        reply.stages = preview(shared, stages).await?;
        reply.job = found.same.map_or(0, |job| job.id.0);
        return Ok(reply);
    }
    let plan = Plan { by, request, found: &found, too_many_stages };
    (reply.job, reply.stages) = plan.create(shared, stages).await?;
    shared.stage_deferred.notify_one();
    Ok(reply)
}

/// Whether the submission is a job of independent units, from a file without stages.
fn is_plain(request: &v1::SubmitPlanRequest, stages: &[Submit]) -> bool {
    let [Submit { manifest, .. }] = stages else { return false };
    manifest.draft().name == request.name && manifest.dependencies().is_empty()
}

/// The engine checks this too, but not in a dry run, and only after it has created earlier stages.
fn check_restrictions(stages: &[Submit], named: &[Job]) -> Result<(), Status> {
    for stage in stages {
        let sources = stage.manifest.sources();
        for source in named.iter().filter(|job| sources.contains(&job.manifest)) {
            let checked =
                stage.manifest.restrictions().check_source(source.id, &source.restrictions);
            checked.map_err(|error| status::refused(&Refusal::Restriction(error)))?;
        }
    }
    Ok(())
}

/// Returns the engine's command for each stage, and the blobs that are missing.
async fn load(
    shared: &Shared,
    by: &Access,
    request: &v1::SubmitPlanRequest,
    submissions: Vec<Submission>,
) -> Result<(Vec<Submit>, Vec<Digest>), Status> {
    let (mut stages, mut missing) = (Vec::<Submit>::new(), Vec::new());
    for (submission, stage) in submissions.iter().zip(&request.stages) {
        let Some((submit, lacking)) = submission.load(shared, by).await? else {
            missing.push(submission.digest);
            continue;
        };
        if !request.dry_run {
            missing.extend(lacking);
            submission.store_secret(shared, &submit.manifest).await?;
        }
        let sources = submit.manifest.sources();
        stages.iter_mut().for_each(|it| it.options.is_read |= sources.contains(&it.digest));
        let options = SubmitOptions {
            reuse: if request.fresh { ReuseMode::Fresh } else { ReuseMode::Units },
            sources: request.sources.iter().copied().map(JobId).collect(),
            optional: stage.optional.clone(),
            temporary: stage.temporary.clone(),
            is_read: false,
            adopted_seed: None,
        };
        stages.push(Submit { options, ..submit });
    }
    Ok((stages, missing))
}

async fn update_index(shared: &Shared, found: &Versions, stages: &[Submit]) -> Result<(), Status> {
    for job in found.unscoped.iter().cloned() {
        index::update_job(shared, job).await?;
    }
    let mut scopes = BTreeSet::new();
    for (stage, existing) in stages.iter().zip(&found.stages) {
        let is_complete = match existing {
            Some(id) => shared.job(*id).await?.is_complete(),
            None => false,
        };
        scopes.extend((!is_complete).then(|| stage.manifest.scope(&stage.submitter)));
    }
    for scope in scopes {
        index::update_scope(shared, scope).await?;
    }
    Ok(())
}

/// Predicts the reuse in steps, so that other queries run in between.
async fn preview(
    shared: &Shared,
    stages: Vec<Submit>,
) -> Result<Vec<submit_plan_reply::Stage>, Status> {
    let (mut preview, mut result) = (shared.read(|store| Preview::new(store, stages)).await?, None);
    while result.is_none() {
        (preview, result) =
            shared.read(move |store| preview.step(store).map(|it| (preview, it))).await?;
    }
    let stages = result.into_iter().flatten().map(|stage| submit_plan_reply::Stage {
        submitted: stage.existing.map(|job| v1::SubmitReply {
            job: job.0,
            existed: true,
            ..Default::default()
        }),
        resumed: false,
        preview: Some(stage.into()),
    });
    Ok(stages.collect())
}

/// A submission that is about to take effect.
struct Plan<'a> {
    by: &'a Access,
    request: &'a v1::SubmitPlanRequest,
    found: &'a Versions,
    /// Replaces the engine's refusal of a stage for the quota of open jobs.
    too_many_stages: Option<Status>,
}

impl Plan<'_> {
    /// Creates the jobs and their workflow, or none of them. Returns the number for all.
    async fn create(
        &self,
        shared: &Shared,
        stages: Vec<Submit>,
    ) -> Result<(u64, Vec<submit_plan_reply::Stage>), Status> {
        let mut submitted = Vec::new();
        let job = match self.submit_stages(shared, stages, &mut submitted).await {
            Ok(job) => job,
            Err(status) => return Err(self.roll_back(shared, &submitted, status).await),
        };
        // A single job that was cancelled stays so, unless it replaces another version.
        let may_resume = self.request.replace || shared.job(job).await?.workflow.is_workflow;
        let mut replies = Vec::new();
        for reply in submitted {
            let resumed = may_resume
                && reply.existed
                && versions::resume(shared, self.by, JobId(reply.job)).await?;
            replies.push(submit_plan_reply::Stage {
                submitted: Some(reply),
                resumed,
                preview: None,
            });
        }
        Ok((job.0, replies))
    }

    async fn submit_stages(
        &self,
        shared: &Shared,
        stages: Vec<Submit>,
        submitted: &mut Vec<v1::SubmitReply>,
    ) -> Result<JobId, Status> {
        let Self { by, request, found, .. } = *self;
        let is_deferred = stages.iter().any(|it| it.manifest.plan().is_some());
        let is_plain = is_plain(request, &stages);
        // A workflow of an earlier release keeps the number of its newest stage.
        let has_header =
            found.same.as_ref().map_or(stages.len() > 1 || is_deferred, |it| it.is_header());
        let mut members: Vec<(JobId, Vec<String>)> = Vec::new();
        for mut stage in stages {
            stage.options.sources.extend(members.iter().map(|(id, _)| *id));
            let temporary = stage.options.temporary.clone();
            let source = request.extends.filter(|_| is_plain).map(JobId);
            let reply = submit::create(shared, stage, source).await?;
            members.push((JobId(reply.job), temporary));
            submitted.push(reply);
        }
        match is_plain && !has_header {
            true => Ok(members[0].0),
            false => {
                workflow::define(shared, by, has_header.then(|| request.name.clone()), members)
                    .await
            }
        }
    }

    /// Removes the new jobs after a refusal, and returns the error for the caller.
    async fn roll_back(
        &self,
        shared: &Shared,
        submitted: &[v1::SubmitReply],
        status: Status,
    ) -> Status {
        let created: Vec<JobId> =
            submitted.iter().filter(|it| !it.existed).map(|it| JobId(it.job)).collect();
        let explained = self.too_many_stages.as_ref().filter(|it| it.code() == status.code());
        let mut message = explained.unwrap_or(&status).message().to_owned();
        if versions::roll_back(shared, self.by, &created).await.is_err() {
            message += "; some stages are running: submit again to add the others";
        }
        for job in self.found.running.iter().filter(|_| self.request.replace).map(|it| it.id) {
            message +=
                &format!("; job {job} was cancelled, and `manyhands retry {job}` resumes it");
        }
        Status::with_metadata(status.code(), message, status.metadata().clone())
    }
}

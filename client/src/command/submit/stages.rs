//! Submits a workflow: each stage as a job, and then the jobs as one workflow.

use manyhands::job_file::Workflow;
use manyhands::session::Session;
use manyhands_core::base::plural::units;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::define_workflow_request::Stage;
use serde::Serialize;
use tonic::Code;

use super::{Submitted, submit};
use crate::context::Context;
use crate::failure::Failure;
use crate::terminal::plain;

/// A submitted workflow.
#[derive(Debug, Serialize)]
pub(super) struct SubmittedWorkflow {
    /// The number by which other commands know all of it.
    pub(super) job: u64,
    /// Whether all stages were submitted before.
    existed: bool,
    name: String,
    units: u64,
    stages: Vec<SubmittedStage>,
}

#[derive(Debug, Serialize)]
struct SubmittedStage {
    stage: String,
    #[serde(flatten)]
    job: Submitted,
    /// Whether it had been cancelled, and continues now.
    resumed: bool,
    /// Its units that have failed so far.
    failed: u64,
    /// Outputs in `temporary` that stay, because an earlier version of the workflow keeps them.
    kept: Vec<String>,
}

pub(super) async fn submit_all(
    session: &Session,
    identity: &Identity,
    workflow: Workflow,
) -> Result<SubmittedWorkflow, Failure> {
    let (mut stages, mut defined) = (Vec::<SubmittedStage>::new(), Vec::new());
    for stage in workflow.stages {
        let job =
            submit(session, identity, stage.job, None).await.map_err(|failure| {
                match stages.as_slice() {
                    [] => failure,
                    earlier => {
                        let jobs: Vec<String> =
                            earlier.iter().map(|it| it.job.job.to_string()).collect();
                        failure.hint(format!(
                            "the stages before `{}` run as job {}; submit again to add the others",
                            stage.name,
                            jobs.join(", ")
                        ))
                    }
                }
            })?;
        let (resumed, failed) =
            if job.existed { resume(session, job.job).await? } else { (false, 0) };
        let kept = if job.existed { stage.temporary.clone() } else { Vec::new() };
        defined.push(Stage { job: job.job, temporary: stage.temporary });
        stages.push(SubmittedStage { stage: stage.name, job, resumed, failed, kept });
    }
    let reply = session.jobs().define_workflow(v1::DefineWorkflowRequest { stages: defined }).await;
    let reply = reply.map_err(|status| match status.code() {
        Code::Unimplemented => Failure::failed(
            "the coordinator is too old for workflows, so the stages run as separate jobs",
        )
        .hint("ask its operator to update it"),
        _ => status.into(),
    })?;
    for stage in stages.iter_mut().filter(|stage| !stage.kept.is_empty()) {
        let found = session.jobs().get(v1::GetJobRequest { job: stage.job.job }).await?;
        stage.kept.retain(|name| !found.get_ref().temporary.contains(name));
    }
    Ok(SubmittedWorkflow {
        job: reply.into_inner().job,
        existed: stages.iter().all(|stage| stage.job.existed),
        name: workflow.name,
        units: stages.iter().map(|stage| u64::from(stage.job.units)).sum(),
        stages,
    })
}

/// Continues an unchanged stage if it was cancelled. Returns whether it was, and its failed units.
async fn resume(session: &Session, job: u64) -> Result<(bool, u64), Failure> {
    let found = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
    if !matches!(found.state(), v1::JobState::Cancelling | v1::JobState::Cancelled) {
        return Ok((false, found.units.unwrap_or_default().failed));
    }
    session.jobs().retry(v1::RetryRequest { job, raised: None, is_stage_only: true }).await?;
    Ok((true, 0))
}

pub(super) fn tell(context: &Context, workflow: &SubmittedWorkflow) -> Result<(), Failure> {
    let SubmittedWorkflow { job, name, stages, .. } = workflow;
    let terminal = context.terminal;
    let what = match stages.as_slice() {
        [only] => format!("{}, {}", units(only.job.units), only.job.sure()),
        _ => format!("{} stages, {} units", stages.len(), workflow.units),
    };
    match workflow.existed {
        true => terminal.line(&format!("this job exists already: job {job}, {name}"))?,
        false => terminal.line(&format!("job {job}: {name}, {what}"))?,
    }
    for SubmittedStage { stage, job, resumed, failed, kept } in stages {
        let history = match (job.existed, resumed) {
            (true, true) => "; it was cancelled, and continues",
            (true, false) => "; unchanged, not computed again",
            (false, _) => "",
        };
        if stages.len() > 1 || *resumed {
            let label = if stage.is_empty() { String::new() } else { format!("{stage}: ") };
            terminal.line(&format!(
                "  {label}job {}, {}, {}{history}",
                job.job,
                units(job.units),
                job.sure()
            ))?;
        }
        if !kept.is_empty() {
            terminal.note(&format!(
                "job {} keeps {}: it was submitted before without `temporary` for that",
                job.job,
                plain(&kept.join(", "))
            ));
        }
        if *failed > 0 {
            terminal.note(&format!(
                "{failed} of the units of job {} failed: `manyhands retry {}` computes them again",
                job.job, workflow.job
            ));
        }
    }
    if let Some(wait) = stages.iter().find_map(|stage| stage.job.cannot_end.as_deref()) {
        terminal.note(&format!("the job cannot end for now: {}", plain(wait)));
    }
    Ok(())
}

//! Submits a workflow: each stage as a job, and then the jobs as one workflow.

use manyhands::job_file::Workflow;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::plural::units;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::define_workflow_request::Stage;
use serde::Serialize;
use tonic::Code;

use super::{Submitted, submit};
use crate::context::Context;

/// A submitted workflow.
#[derive(Debug, Serialize)]
pub(super) struct SubmittedWorkflow {
    /// The job number that other commands accept for the entire workflow.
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
    /// Whether this submission resumed the stage after a cancellation.
    resumed: bool,
    /// The number of units that have failed so far.
    failed: u64,
    /// Outputs in `temporary` that are retained, because an earlier version of the workflow needs
    /// them.
    kept: Vec<String>,
}

pub(super) async fn submit_all(
    session: &Session,
    identity: &Identity,
    workflow: Workflow,
) -> Result<SubmittedWorkflow, Failure> {
    let (mut stages, mut entries) = (Vec::<SubmittedStage>::new(), Vec::new());
    for stage in workflow.stages {
        let mut result = submit(session, identity, stage.job, None).await;
        if !stages.is_empty() {
            let jobs = Vec::from_iter(stages.iter().map(|it| it.job.job.to_string())).join(", ");
            let hint = format!(
                "the stages before `{}` are running (job {jobs}); submit again to add the rest",
                stage.name
            );
            result = result.map_err(|failure| failure.hint(hint));
        }
        let job = result?;
        let (resumed, failed) =
            if job.existed { resume(session, job.job).await? } else { (false, 0) };
        let kept = if job.existed { stage.temporary.clone() } else { Vec::new() };
        entries.push(Stage { job: job.job, temporary: stage.temporary });
        stages.push(SubmittedStage { stage: stage.name, job, resumed, failed, kept });
    }
    let reply = session.jobs().define_workflow(v1::DefineWorkflowRequest { stages: entries }).await;
    let reply = reply.map_err(|status| match status.code() {
        Code::Unimplemented => Failure::failed(
            "the coordinator is too old for workflows, so the stages run as separate jobs",
        )
        .hint("ask its operator to update it"),
        _ => status.into(),
    })?;
    for stage in stages.iter_mut().filter(|stage| !stage.kept.is_empty()) {
        let state = session.jobs().get(v1::GetJobRequest { job: stage.job.job }).await?;
        stage.kept.retain(|name| !state.get_ref().temporary.contains(name));
    }
    Ok(SubmittedWorkflow {
        job: reply.into_inner().job,
        existed: stages.iter().all(|stage| stage.job.existed),
        name: workflow.name,
        units: stages.iter().map(|stage| u64::from(stage.job.units)).sum(),
        stages,
    })
}

/// Resumes an unchanged stage if it was cancelled. Returns whether it was resumed, and the number
/// of its failed units.
async fn resume(session: &Session, job: u64) -> Result<(bool, u64), Failure> {
    let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
    if !matches!(state.state(), v1::JobState::Cancelling | v1::JobState::Cancelled) {
        return Ok((false, state.units.unwrap_or_default().failed));
    }
    session.jobs().retry(v1::RetryRequest { job, raised: None, is_stage_only: true }).await?;
    Ok((true, 0))
}

pub(super) fn print(context: &Context, workflow: &SubmittedWorkflow) -> Result<(), Failure> {
    let SubmittedWorkflow { job, name, stages, .. } = workflow;
    let terminal = context.terminal;
    let summary = match stages.as_slice() {
        [only] => format!("{}, {}", units(only.job.units), only.job.verification()),
        _ => format!("{} stages, {} units", stages.len(), workflow.units),
    };
    match workflow.existed {
        true => terminal.line(&format!("this job already exists: job {job}, {name}"))?,
        false => terminal.line(&format!("submitted job {job}: {name}, {summary}"))?,
    }
    for SubmittedStage { stage, job, resumed, failed, kept } in stages {
        let history = match (job.existed, resumed) {
            (true, true) => "; resumed after cancellation",
            (true, false) => "; unchanged, not recomputed",
            (false, _) => "",
        };
        if stages.len() > 1 || *resumed {
            let label = if stage.is_empty() { String::new() } else { format!("{stage}: ") };
            let (id, units, verification) = (job.job, units(job.units), job.verification());
            terminal.line(&format!("  {label}job {id}, {units}, {verification}{history}"))?;
        }
        if !job.existed {
            job.print_cost(terminal, if stages.len() > 1 { "    " } else { "" });
        }
        if !kept.is_empty() {
            terminal.note(&format!(
                "job {} will not discard the output {}: an earlier submission did not list it in \
                 `temporary`",
                job.job,
                plain(&kept.join(", "))
            ));
        }
        if *failed > 0 {
            terminal.note(&format!(
                "job {} has failed units ({failed}); `manyhands retry {}` recomputes them",
                job.job, workflow.job
            ));
        }
    }
    if let Some(reason) = stages.iter().find_map(|stage| stage.job.cannot_end.as_deref()) {
        terminal.note(&format!("warning: the job cannot finish yet: {}", plain(reason)));
    }
    Ok(())
}

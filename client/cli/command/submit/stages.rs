//! Describes a submitted workflow.

use manyhands::job_file::Workflow;
use manyhands::submission::Options;
use manyhands::upload::Uploaded;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::plural::units;
use manyhands_proto::v1;
use serde::Serialize;

use super::job::Submitted;
use crate::context::Context;

/// Describes a stage that gets its units, and the job that has them, later.
pub(crate) const DEFERRED: &str = "units depend on results";

/// A submitted workflow.
#[derive(Debug, Serialize)]
pub(super) struct SubmittedWorkflow {
    /// The job number that other commands accept for the entire workflow.
    pub(super) job: u64,
    /// Whether all stages were submitted before.
    existed: bool,
    name: String,
    units: u64,
    pub(super) stages: Vec<SubmittedStage>,
    /// The earlier versions that were running, and that `--replace` has cancelled.
    running: Vec<u64>,
}

#[derive(Debug, Serialize)]
pub(super) struct SubmittedStage {
    stage: String,
    #[serde(flatten)]
    pub(super) job: Submitted,
    /// Whether this submission resumed the stage after a cancellation.
    resumed: bool,
    /// The number of units that have failed so far.
    failed: u64,
    /// Outputs in `temporary` that are retained, because an earlier version of the workflow needs
    /// them.
    kept: Vec<String>,
    #[serde(skip)]
    pub(super) is_held: bool,
    #[serde(skip)]
    has_temporary: bool,
}

impl SubmittedWorkflow {
    /// `state` is that of the job or workflow after the submission.
    pub(super) fn new(
        file: &Workflow,
        (reply, uploads): (&v1::SubmitPlanReply, &[Uploaded]),
        state: &v1::Job,
        options: &Options,
    ) -> Self {
        let mut stages = Vec::new();
        for ((stage, reply), uploaded) in file.stages.iter().zip(&reply.stages).zip(uploads) {
            let mut job =
                Submitted::new(&stage.job, &reply.submitted.clone().unwrap_or_default(), *uploaded);
            let state = workflow::stages(state).find(|it| it.id == job.job).cloned();
            let is_lost = |name: &&String| {
                job.existed && state.as_ref().is_some_and(|it| !it.temporary.contains(name))
            };
            let kept = stage.temporary.iter().filter(is_lost).cloned().collect();
            let v1::Job { reused, units, held: is_held, .. } = state.unwrap_or_default();
            job.reused = (options.reuse.is_some() || reused > 0 && !job.existed).then_some(reused);
            let (resumed, failed) = (reply.resumed, units.unwrap_or_default().failed);
            let failed = if resumed || !job.existed { 0 } else { failed };
            let (stage, has_temporary) = (stage.name.clone(), !stage.temporary.is_empty());
            stages.push(SubmittedStage {
                stage,
                job,
                resumed,
                failed,
                kept,
                is_held,
                has_temporary,
            });
        }
        Self {
            job: reply.job,
            existed: reply.existed,
            name: file.name.clone(),
            units: stages.iter().map(|stage| u64::from(stage.job.units)).sum(),
            stages,
            running: reply.running.clone(),
        }
    }
}

pub(super) fn print(context: &Context, workflow: &SubmittedWorkflow) -> Result<(), Failure> {
    let SubmittedWorkflow { job, name, stages, .. } = workflow;
    let terminal = context.terminal;
    let summary = match stages.as_slice() {
        [only] if only.job.units == 0 => format!("{DEFERRED}, {}", only.job.verification()),
        [only] => format!("{}, {}", units(only.job.units), only.job.verification()),
        _ if stages.iter().any(|stage| stage.job.units == 0) => format!("{} stages", stages.len()),
        _ => format!("{} stages, {} units", stages.len(), workflow.units),
    };
    match workflow.existed {
        true => terminal.line(&format!("this job already exists: job {job}, {name}"))?,
        false => terminal.line(&format!("submitted job {job}: {name}, {summary}"))?,
    }
    for SubmittedStage { stage, job, resumed, failed, kept, has_temporary, .. } in stages {
        let history = match (job.existed, resumed, job.reused) {
            (true, true, _) => "; resumed after cancellation".to_owned(),
            (true, false, _) if *has_temporary && !workflow.existed => {
                "; unchanged, not recomputed unless a removed output is needed".to_owned()
            }
            (true, false, _) => "; unchanged, not recomputed".to_owned(),
            (false, _, Some(reused)) => format!("; {reused} reused"),
            (false, _, None) => String::new(),
        };
        if stages.len() > 1 || *resumed || job.reused.is_some() {
            let label = if stage.is_empty() { String::new() } else { format!("{stage}: ") };
            let size = match job.units {
                0 => DEFERRED.to_owned(),
                count => format!("job {}, {}", job.job, units(count)),
            };
            terminal.line(&format!("  {label}{size}, {}{history}", job.verification()))?;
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
    Ok(())
}

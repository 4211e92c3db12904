//! `manyhands delete`: remove a job that has ended, with its results.

use std::io::{self, IsTerminal as _};

use clap::Args;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::prompt;
use manyhands_console::terminal::plain;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::plural::counted;

/// Delete a job that has ended, with its results
///
/// This cannot be undone. For a workflow, all stages that no other job needs are deleted.
/// Volunteers keep their credit.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands delete 3")]
pub(crate) struct Delete {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Delete {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let Self { job, yes, .. } = self;
        let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        let total = workflow::total(&state);
        if total.ended_at_ms.is_none() {
            return Err(match state.state() {
                v1::JobState::Cancelling | v1::JobState::Cancelled => {
                    Failure::failed(format!("job {job} is still being cancelled"))
                        .hint(format!("wait for it with `manyhands watch {job}`, then try again"))
                }
                _ => Failure::failed(format!("job {job} has not ended"))
                    .hint(format!("cancel it first with `manyhands cancel {job}`")),
            });
        }
        if !yes {
            confirm(&total)?;
        }
        session.jobs().delete(v1::DeleteRequest { job }).await?;
        for stage in total.stages.iter().filter(|stage| stage.id != job) {
            if session.jobs().get(v1::GetJobRequest { job: stage.id }).await.is_ok() {
                let (name, id) = (plain(workflow::stage_name(stage)), stage.id);
                context.terminal.note(&format!("kept stage {name} (job {id}): other jobs use it"));
            }
        }
        context.terminal.line(&format!("deleted job {job}"))
    }
}

fn confirm(job: &v1::Job) -> Result<(), Failure> {
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Err(Failure::bad_input("cannot ask for confirmation without a terminal")
            .hint("pass --yes to delete the job without confirmation"));
    }
    let done = counted(job.units.unwrap_or_default().done, "unit");
    let name = match job.stages.len() {
        0 => plain(&job.name),
        stages => format!("{}, with {}", plain(&job.name), counted(stages, "stage")),
    };
    let question =
        format!("Permanently delete job {} ({name}) and the results of {done}? [y/N] ", job.id);
    if prompt::confirm(&question)? {
        return Ok(());
    }
    Err(Failure::failed("nothing was deleted"))
}

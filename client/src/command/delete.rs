//! `manyhands delete`: a job that has ended leaves, with its results.

use std::io::{self, IsTerminal as _};

use clap::Args;
use manyhands::workflow;
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure::Failure;
use crate::question;
use crate::terminal::plain;
use crate::typed::typed;

/// Delete a job that has ended, with its results
///
/// They cannot be brought back. Of a workflow, all stages are deleted that no other job needs.
/// What volunteers earned with it stays theirs.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands delete 3")]
pub(crate) struct Delete {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
    /// Do not ask
    #[arg(long)]
    yes: bool,
}

impl Delete {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let Self { job, yes } = self;
        let found = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        let found = workflow::total(&found);
        if found.ended_at_ms.is_none() {
            return Err(Failure::failed(format!("job {job} has not ended"))
                .hint(format!("`manyhands cancel {job}` ends it")));
        }
        if !yes {
            confirm(&found)?;
        }
        session.jobs().delete(v1::DeleteRequest { job }).await?;
        for stage in found.stages.iter().filter(|stage| stage.id != job) {
            if session.jobs().get(v1::GetJobRequest { job: stage.id }).await.is_ok() {
                let name = plain(workflow::stage_name(stage));
                context.terminal.note(&format!(
                    "stage {name} stays as job {}: it belongs to another job too",
                    stage.id
                ));
            }
        }
        context.terminal.line(&format!("job {job} is deleted"))
    }
}

/// Asks who sits at the terminal.
fn confirm(job: &v1::Job) -> Result<(), Failure> {
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Err(Failure::bad_input("there is no terminal to ask at: nothing was deleted")
            .hint("--yes deletes it without asking"));
    }
    let done = job.units.unwrap_or_default().done;
    let name = match job.stages.len() {
        0 => plain(&job.name),
        stages => {
            format!("{} and the {} other stages of its workflow", plain(&job.name), stages - 1)
        }
    };
    let question =
        format!("Delete job {} {name} with the results of {done} units for good? [y/N] ", job.id);
    if question::says_yes(&question)? {
        return Ok(());
    }
    Err(Failure::failed("nothing was deleted"))
}

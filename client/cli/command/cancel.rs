//! `manyhands cancel`: stop a job or a workflow.

use clap::Args;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::listing;
use manyhands_console::terminal::plain;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Cancel a job or all stages of a workflow; finished results are kept
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands cancel 3")]
pub(crate) struct Cancel {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    #[command(flatten)]
    grid: GridArgs,
}

impl Cancel {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let request = v1::CancelRequest { job: self.job };
        let job = workflow::total(&session.jobs().cancel(request).await?.into_inner());
        let is_open =
            |stage: &&v1::Job| matches!(stage.state(), v1::JobState::Open | v1::JobState::Auditing);
        for stage in job.stages.iter().filter(is_open) {
            let (name, id) = (plain(workflow::stage_name(stage)), stage.id);
            context
                .terminal
                .note(&format!("stage {name} (job {id}) keeps running: another job needs it"));
        }
        let state =
            job.stages.iter().rev().find(|it| it.state() != v1::JobState::Finished && !is_open(it));
        let state = state.filter(|_| !job.is_header).map_or(job.state, |it| it.state);
        let job = v1::Job { state, ..job.clone() };
        if job.state() == v1::JobState::Finished {
            let message = format!("cannot cancel job {}: it has already finished", job.id);
            return Err(Failure::failed(message));
        }
        let units = job.units.unwrap_or_default();
        context.terminal.line(&format!(
            "job {} is {}; units done: {} of {}",
            job.id,
            listing::state(&job),
            units.done + units.validated,
            units.total
        ))
    }
}

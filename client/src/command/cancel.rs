//! `manyhands cancel`: no more hosts for a job.

use clap::Args;
use manyhands::workflow;
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure::Failure;
use crate::listing;
use crate::terminal::plain;
use crate::typed::typed;

/// Cancel a job or all stages of a workflow; the results of finished units stay
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands cancel 3")]
pub(crate) struct Cancel {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
}

impl Cancel {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let request = v1::CancelRequest { job: self.job };
        let job = workflow::total(&session.jobs().cancel(request).await?.into_inner());
        let is_open =
            |stage: &&v1::Job| matches!(stage.state(), v1::JobState::Open | v1::JobState::Auditing);
        for stage in job.stages.iter().filter(is_open) {
            let name = plain(workflow::stage_name(stage));
            context
                .terminal
                .note(&format!("stage {name} goes on as job {}: another job needs it", stage.id));
        }
        let state =
            job.stages.iter().rev().find(|it| it.state() != v1::JobState::Finished && !is_open(it));
        let job = v1::Job { state: state.map_or(job.state, |it| it.state), ..job.clone() };
        if job.state() == v1::JobState::Finished {
            let done = format!("job {} has finished: there is nothing left to cancel", job.id);
            return Err(Failure::failed(done));
        }
        let units = job.units.unwrap_or_default();
        context.terminal.line(&format!(
            "job {} is {}: {} of {} units were done",
            job.id,
            listing::state(&job),
            units.done + units.validated,
            units.total
        ))
    }
}

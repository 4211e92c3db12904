//! `manyhands hold`, `release` and `adjust`: change how a submitted job is scheduled.

use clap::{ArgGroup, Args};
use manyhands_core::base::limits::{DEADLINE_MS_MAX, LEASE_MS_MIN};
use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure::Failure;
use crate::typed::typed;

/// Put a job on hold: running units finish, and no others start
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands hold 3")]
pub(crate) struct Hold {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
}

/// Continue a job that is on hold
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands release 3")]
pub(crate) struct Release {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
}

/// Change the priority or the deadline of a job
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands adjust 3 --priority 9 --deadline '14 days'",
    group(ArgGroup::new("change").required(true).multiple(true))
)]
pub(crate) struct Adjust {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
    /// 0 to 255: your jobs with a higher priority are served first
    #[arg(long, group = "change")]
    priority: Option<u8>,
    /// Time from handing a unit out to its report; a longer one also applies to running units
    #[arg(long, group = "change", value_name = "TIME", value_parser = deadline)]
    deadline: Option<Span>,
}

impl Hold {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let job = self.job;
        send(context, v1::AdjustRequest { job, held: Some(true), ..Default::default() }).await?;
        context.terminal.line(&format!(
            "job {job} is on hold: running units finish; `manyhands release {job}` continues it"
        ))
    }
}

impl Release {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let job = self.job;
        send(context, v1::AdjustRequest { job, held: Some(false), ..Default::default() }).await?;
        context.terminal.line(&format!("job {job} is released"))
    }
}

impl Adjust {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (priority, deadline_ms) = (self.priority.map(u32::from), self.deadline.map(|it| it.0));
        let request = v1::AdjustRequest { job: self.job, held: None, priority, deadline_ms };
        let job = send(context, request).await?;
        let (priority, deadline) = (job.priority(), Span(job.deadline_ms()));
        context.terminal.line(&format!("job {}: priority {priority}, deadline {deadline}", job.id))
    }
}

async fn send(context: &Context, request: v1::AdjustRequest) -> Result<v1::Job, Failure> {
    let (session, _) = context.session().await?;
    Ok(session.jobs().adjust(request).await?.into_inner())
}

fn deadline(text: &str) -> Result<Span, String> {
    let span = quantity::span(text).map_err(|error| error.to_string())?;
    if (LEASE_MS_MIN..=DEADLINE_MS_MAX).contains(&span) {
        return Ok(span);
    }
    Err(format!("it must be between {LEASE_MS_MIN} and {DEADLINE_MS_MAX}"))
}

//! `manyhands hold`, `release` and `adjust`: change how a submitted job is scheduled.

use clap::{ArgGroup, Args};
use manyhands_console::failure::Failure;
use manyhands_core::base::limits::{DEADLINE_MS_MAX, LEASE_MS_MIN};
use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Put a job on hold: running units finish, but no new ones start
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands hold 3")]
pub(crate) struct Hold {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    #[command(flatten)]
    grid: GridArgs,
}

/// Resume a job that is on hold
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands release 3")]
pub(crate) struct Release {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    #[command(flatten)]
    grid: GridArgs,
}

/// Change the priority or the deadline of a job
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands adjust 3 --priority 9 --deadline '14 days'",
    override_usage = "manyhands adjust [OPTIONS] <--priority <N>|--deadline <DURATION>> <JOB>",
    group(ArgGroup::new("change").required(true).multiple(true))
)]
pub(crate) struct Adjust {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// Priority from 0 to 255; among your own jobs, higher ones run first
    #[arg(long, group = "change")]
    priority: Option<u8>,
    /// Time that a host has to report a unit; an extension also applies to running units
    #[arg(long, group = "change", value_name = "DURATION", value_parser = deadline)]
    deadline: Option<Span>,
    #[command(flatten)]
    grid: GridArgs,
}

impl Hold {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let job = self.job;
        let request = v1::AdjustRequest { job, held: Some(true), ..Default::default() };
        adjust(context, &self.grid, request).await?;
        context.terminal.line(&format!(
            "job {job} is on hold: running units finish; `manyhands release {job}` resumes it"
        ))
    }
}

impl Release {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let job = self.job;
        let request = v1::AdjustRequest { job, held: Some(false), ..Default::default() };
        adjust(context, &self.grid, request).await?;
        context.terminal.line(&format!("released job {job}"))
    }
}

impl Adjust {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (priority, deadline_ms) = (self.priority.map(u32::from), self.deadline.map(|it| it.0));
        let request = v1::AdjustRequest { job: self.job, held: None, priority, deadline_ms };
        let job = adjust(context, &self.grid, request).await?;
        let (id, priority, deadline) = (job.id, job.priority(), Span(job.deadline_ms()));
        context.terminal.line(&format!("job {id} now has priority {priority}, deadline {deadline}"))
    }
}

async fn adjust(
    context: &Context,
    grid: &GridArgs,
    request: v1::AdjustRequest,
) -> Result<v1::Job, Failure> {
    let session = grid.session(context).await?;
    Ok(session.jobs().adjust(request).await?.into_inner())
}

fn deadline(text: &str) -> Result<Span, String> {
    let span = quantity::span(text).map_err(|error| error.to_string())?;
    if (LEASE_MS_MIN..=DEADLINE_MS_MAX).contains(&span) {
        return Ok(span);
    }
    Err(format!("must be between {LEASE_MS_MIN} and {DEADLINE_MS_MAX}"))
}

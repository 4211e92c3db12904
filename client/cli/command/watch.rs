//! `manyhands watch`: show a job's progress until it ends.

use std::error::Error as _;
use std::time::Duration;

use clap::Args;
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::listing;
use manyhands_console::terminal::{Style, plain};
use manyhands_proto::v1;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::{Code, Status};

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::plural::counted;
use crate::progress::{Progress, has_ended};
use crate::summary;

/// How long to keep reconnecting: enough for a restart or a failover.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(30);
const RECONNECT_INTERVAL: Duration = Duration::from_millis(500);

/// Watch a job until it has ended
///
/// It ends with the job's failures by cause, and the limits that would fit its units.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands watch 3")]
pub(crate) struct Watch {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// Print each update as a line of JSON, as `manyhands jobs` has it
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Watch {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        if !self.json {
            return watch(context, &self.grid, &session, self.job).await;
        }
        let progress = Progress::as_json(context.terminal);
        outcome(&show_until_ended(context, &self.grid, &session, self.job, progress).await?)
            .map(drop)
    }
}

/// Shows a job's progress until it ends, and then its summary. Fails if any unit failed or was
/// cancelled.
pub(super) async fn watch(
    context: &Context,
    grid: &GridArgs,
    session: &Session,
    job: u64,
) -> Result<(), Failure> {
    let job =
        show_until_ended(context, grid, session, job, Progress::new(context.terminal)).await?;
    print_warnings(context, &job);
    // The coordinator may have restarted since `session` was opened.
    if let Ok(session) = Box::pin(grid.session(context)).await {
        summary::note(context.terminal, &session, &job).await;
    }
    let tick = Style::Good.paint("✓", context.terminal);
    context.terminal.line(&format!("{tick} {}", outcome(&job)?))
}

/// Shows a job's progress until it ends, and returns its final state. A workflow counts as one job.
pub(super) async fn show_until_ended(
    context: &Context,
    grid: &GridArgs,
    session: &Session,
    job: u64,
    mut progress: Progress,
) -> Result<v1::Job, Failure> {
    let (mut session, mut outage) = (session.clone(), Outage::default());
    loop {
        let updates = async {
            let mut states = session.jobs().watch(v1::GetJobRequest { job }).await?.into_inner();
            while let Some(job) = states.message().await? {
                outage = Outage::default();
                let job = workflow::total(&job);
                match progress.show(&job) {
                    Ok(()) if !has_ended(&job) => {}
                    result => return Ok(result.map(|()| job)),
                }
            }
            Err(Status::unavailable("the coordinator stopped sending progress updates"))
        };
        let status: Status = match updates.await {
            Ok(result) => {
                progress.finish();
                return result;
            }
            Err(status) => status,
        };
        // A broken connection can produce any of these codes.
        let connection_errors = [Code::Unavailable, Code::Unknown, Code::Internal, Code::Cancelled];
        if !connection_errors.contains(&status.code()) {
            return Err(status.into());
        }
        if let Some(reason) = outage.record(&status) {
            progress.interrupt(&format!("job {job}: {reason}"))?;
        }
        let deadline = *outage.lost_at.get_or_insert_with(Instant::now) + RECONNECT_TIMEOUT;
        session = timeout_at(deadline, reconnect(context, grid)).await.map_err(|_elapsed| {
            let cause = plain(status.message());
            Failure::failed(format!("cannot reconnect to the coordinator ({cause})"))
                .hint(format!("the job is not affected; run `manyhands watch {job}` again later"))
        })?;
    }
}

/// The errors since the last update of the job.
#[derive(Default)]
struct Outage {
    /// When the coordinator stopped responding.
    lost_at: Option<Instant>,
    /// The coordinator's last error message, and how often it has been repeated.
    last_error: Option<(String, u32)>,
}

impl Outage {
    /// Records an error. A coordinator that repeats an error is reachable but waiting for
    /// something, so the timeout restarts. Returns the message on its first repetition.
    fn record(&mut self, status: &Status) -> Option<String> {
        let last = self.last_error.take();
        if status.code() != Code::Unavailable || status.source().is_some() {
            return None;
        }
        let reason = plain(status.message());
        let repeats = last.filter(|(last, _)| *last == reason).map_or(0, |(_, count)| count + 1);
        self.lost_at.take_if(|_| repeats > 0);
        self.last_error = Some((reason.clone(), repeats));
        (repeats == 1).then_some(reason)
    }
}

async fn reconnect(context: &Context, grid: &GridArgs) -> Session {
    loop {
        sleep(RECONNECT_INTERVAL).await;
        if let Ok(session) = Box::pin(grid.session(context)).await {
            return session;
        }
    }
}

/// Describes a job's final state. That is an error if any unit failed or was cancelled.
fn outcome(job: &v1::Job) -> Result<String, Failure> {
    let units = job.units.unwrap_or_default();
    let mut done = format!("{} of {} done", units.done, counted(units.total, "unit"));
    done.extend((job.reused > 0).then(|| format!(" ({} reused)", job.reused)));
    done.extend((units.skipped > 0).then(|| format!(", {} skipped", units.skipped)));
    if units.failed > 0 || units.cancelled > 0 {
        let message = format!(
            "job {} is {}: {done}, {} failed, {} cancelled",
            job.id,
            listing::state(job),
            units.failed,
            units.cancelled
        );
        return Err(Failure::failed(message)
            .hint(format!("`manyhands fetch {}` gets the results that there are", job.id)));
    }
    Ok(format!("job {} is finished: {done}", job.id))
}

/// Prints the coordinator's warnings about a job.
pub(crate) fn print_warnings(context: &Context, job: &v1::Job) {
    for warning in &job.warnings {
        context.terminal.note(&format!("warning: {}", plain(warning)));
    }
}

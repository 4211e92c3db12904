//! `manyhands watch`: a job's progress until it has ended.

use std::error::Error as _;
use std::time::Duration;

use clap::Args;
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_proto::v1;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::{Code, Status};

use crate::context::Context;
use crate::failure::Failure;
use crate::listing;
use crate::progress::{Progress, is_over};
use crate::terminal::{Style, plain};
use crate::typed::typed;

/// How long a lost connection is dialled again: enough for a restart or a failover.
const RECONNECT_MAX: Duration = Duration::from_secs(30);
const RECONNECT_EVERY: Duration = Duration::from_millis(500);

/// Watch a job until it has ended
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands watch 3")]
pub(crate) struct Watch {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
}

impl Watch {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let job = until_over(context, &session, self.job).await?;
        conclude(context, &job)
    }
}

/// Shows the job's progress until it is over, and gives its last state. A workflow counts as one
/// job.
pub(crate) async fn until_over(
    context: &Context,
    session: &Session,
    job: u64,
) -> Result<v1::Job, Failure> {
    let (mut progress, mut session) = (Progress::new(context.terminal), session.clone());
    let mut outage = Outage::default();
    loop {
        let followed = async {
            let mut states = session.jobs().watch(v1::GetJobRequest { job }).await?.into_inner();
            while let Some(job) = states.message().await? {
                outage = Outage::default();
                let job = workflow::total(&job);
                match progress.show(&job) {
                    Ok(()) if !is_over(&job) => {}
                    shown => return Ok(shown.map(|()| job)),
                }
            }
            Err(Status::unavailable("the coordinator closed the stream"))
        };
        let status: Status = match followed.await {
            Ok(ended) => {
                progress.finish();
                return ended;
            }
            Err(status) => status,
        };
        // A broken connection shows as any of these.
        let lost = [Code::Unavailable, Code::Unknown, Code::Internal, Code::Cancelled];
        if !lost.contains(&status.code()) {
            return Err(status.into());
        }
        if let Some(reason) = outage.note(&status) {
            progress.interrupt(&format!("job {job}: {reason}"))?;
        }
        let deadline = *outage.lost_at.get_or_insert_with(Instant::now) + RECONNECT_MAX;
        session = timeout_at(deadline, reconnect(context)).await.map_err(|_late| {
            Failure::failed(format!("lost the coordinator: {}", plain(status.message())))
                .hint(format!("the job is not affected; `manyhands watch {job}` goes on"))
        })?;
    }
}

/// The failures since the job's last state.
#[derive(Default)]
struct Outage {
    /// Since when no coordinator has answered.
    lost_at: Option<Instant>,
    /// What the coordinator answered last, and how often in a row.
    refusal: Option<(String, u32)>,
}

impl Outage {
    /// A coordinator that repeats a refusal is waiting for something, and is not lost. Returns the
    /// reason at its first repetition.
    fn note(&mut self, status: &Status) -> Option<String> {
        let last = self.refusal.take();
        if status.code() != Code::Unavailable || status.source().is_some() {
            return None;
        }
        let reason = plain(status.message());
        let repeats = last.filter(|(last, _)| *last == reason).map_or(0, |(_, count)| count + 1);
        self.lost_at.take_if(|_| repeats > 0);
        self.refusal = Some((reason.clone(), repeats));
        (repeats == 1).then_some(reason)
    }
}

async fn reconnect(context: &Context) -> Session {
    loop {
        sleep(RECONNECT_EVERY).await;
        if let Ok((session, _)) = Box::pin(context.session()).await {
            return session;
        }
    }
}

/// The last line of a watched job; a failure when units failed.
pub(crate) fn conclude(context: &Context, job: &v1::Job) -> Result<(), Failure> {
    warn(context, job);
    let units = job.units.unwrap_or_default();
    let done = format!("{} of {} units done", units.done, units.total);
    if units.failed > 0 || units.cancelled > 0 {
        let message = format!(
            "job {} is {}: {done}, {} failed, {} cancelled",
            job.id,
            listing::state(job),
            units.failed,
            units.cancelled
        );
        return Err(Failure::failed(message)
            .hint(format!("`manyhands fetch {}` gets what there is and says why", job.id)));
    }
    let tick = Style::Good.paint("✓", context.terminal);
    context.terminal.line(&format!("{tick} job {} is finished: {done}", job.id))
}

/// Prints the coordinator's warnings about a job.
pub(crate) fn warn(context: &Context, job: &v1::Job) {
    for warning in &job.warnings {
        context.terminal.note(&format!("warning: {}", plain(warning)));
    }
}

//! `manyhands jobs`: what was submitted and how far it is.

use clap::Args;
use manyhands::session::Session;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::query::Disputes;
use manyhands_proto::v1;

use crate::clock;
use crate::context::Context;
use crate::failure::Failure;
use crate::listing::{self, JobRow};
use crate::progress::{ended, expected};
use crate::terminal::{Style, plain};
use crate::typed::typed;

/// Jobs in one question.
const PAGE: u32 = 1_000;

/// So long before a job is deleted it is said without being asked.
const SOON: Span = Span::hours(7 * 24);

/// List jobs, or show one
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands jobs --json")]
pub(crate) struct Jobs {
    /// Only this job, with details
    #[arg(value_parser = typed::<u64>)]
    job: Option<u64>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl Jobs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        match self.job {
            Some(job) => self.one(context, &session, job).await,
            None => self.all(context, &session).await,
        }
    }

    async fn one(&self, context: &Context, session: &Session, job: u64) -> Result<(), Failure> {
        let job = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        if self.json {
            return context.terminal.json(&JobRow::from(job));
        }
        let units = job.units.unwrap_or_default();
        let disputes = job.disputes.clone().map(Disputes::try_from).transpose();
        let disputes = disputes
            .map_err(|error| Failure::failed(format!("the coordinator's reply: {error}")))?
            .map_or_else(|| "none without a confidence".to_owned(), |all| all.to_string());
        let facts = [
            ("job", format!("{} {}", job.id, job.name)),
            ("state", listing::state(&job).to_owned()),
            ("units", format!("{} of {} ended", ended(&units), units.total)),
            ("failed", units.failed.to_string()),
            ("in flight", format!("{} replicas", job.replicas_leased)),
            ("disputes", plain(&disputes)),
            ("expected", expected(&job).unwrap_or_else(|| "nothing is known yet".to_owned())),
            ("manifest", listing::hex(&job.manifest)),
        ];
        let optional = [
            job.priority.map(|priority| ("priority", priority.to_string())),
            job.deadline_ms.map(|deadline| ("deadline", Span(deadline).to_string())),
            (job.reused > 0)
                .then(|| ("reused", format!("{} of {} units", job.reused, units.total))),
            job.kept_until_ms.map(|until| ("deleted", in_time(until))),
        ];
        for (name, fact) in facts.into_iter().chain(optional.into_iter().flatten()) {
            let name = Style::Faint.paint(&format!("{name:<10}"), context.terminal);
            context.terminal.line(&format!("{name} {fact}"))?;
        }
        super::watch::warn(context, &job);
        Ok(())
    }

    async fn all(&self, context: &Context, session: &Session) -> Result<(), Failure> {
        let jobs = list(session).await?;
        if self.json {
            let rows: Vec<JobRow> = jobs.into_iter().map(JobRow::from).collect();
            return context.terminal.json(&rows);
        }
        if jobs.is_empty() {
            return context.terminal.line("no jobs yet: submit one with `manyhands submit`");
        }
        let rows: Vec<Vec<String>> = jobs.iter().map(row).collect();
        let heads = ["JOB", "NAME", "STATE", "UNITS", "FAILED", "IN FLIGHT", "DISPUTES", "LEFT"];
        context.terminal.table(&heads, &rows)?;
        if let Some((until, job)) = first_to_leave(&jobs) {
            context.terminal.note(&format!(
                "job {job} is deleted {}, with its results: `manyhands fetch {job}` gets them",
                in_time(until)
            ));
        }
        Ok(())
    }
}

/// All jobs, the newest first.
async fn list(session: &Session) -> Result<Vec<v1::Job>, Failure> {
    let mut jobs: Vec<v1::Job> = Vec::new();
    loop {
        let before = jobs.last().map_or(0, |job| job.id);
        let request = v1::ListJobsRequest { before, limit: PAGE };
        let page = session.jobs().list(request).await?.into_inner().jobs;
        // Ids fall from page to page; anything else would never end.
        let falls = page.first().is_some_and(|job| before == 0 || job.id < before);
        if !falls {
            return Ok(jobs);
        }
        jobs.extend(page);
    }
}

/// The job that is deleted next, if that is soon.
fn first_to_leave(jobs: &[v1::Job]) -> Option<(u64, u64)> {
    let soon = clock::now().plus(SOON).0;
    let leaving = jobs.iter().filter_map(|job| Some((job.kept_until_ms?, job.id)));
    leaving.min().filter(|(until, _)| *until <= soon)
}

fn in_time(until_ms: u64) -> String {
    match Timestamp(until_ms).since(clock::now()) {
        Span(0) => "at any moment".to_owned(),
        left => format!("in {left}"),
    }
}

fn row(job: &v1::Job) -> Vec<String> {
    let units = job.units.unwrap_or_default();
    vec![
        job.id.to_string(),
        job.name.clone(),
        listing::state(job).to_owned(),
        format!("{}/{}", ended(&units), units.total),
        units.failed.to_string(),
        job.replicas_leased.to_string(),
        job.disputes.as_ref().map_or_else(|| "-".to_owned(), disputes),
        left(job),
    ]
}

/// How long the job takes still, in a word.
fn left(job: &v1::Job) -> String {
    match job.left_ms {
        _ if !job.waits_for.is_empty() => "waits".to_owned(),
        Some(left_ms) => Span(left_ms).to_string(),
        None => "-".to_owned(),
    }
}

/// How many were settled, and what they found.
fn disputes(of: &v1::Disputes) -> String {
    let v1::Disputes { settled, found_wrong, broken } = of;
    let mut text = settled.to_string();
    if *found_wrong > 0 {
        text.push_str(&format!(", {found_wrong} found wrong"));
    }
    if !broken.is_empty() {
        text.push_str(", broken engine");
    }
    text
}
